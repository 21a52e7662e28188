import { Hook, setup, teardown } from "mocha";
import { judgeRatings, type Request } from "../../support/rating/judge-rating.ts";
import { followRatings, type Ratings } from "../watch/ratings.ts";
import type { Pair } from "./pair.ts";

/**
 * For a suite with clients of its own. Each test of it, and of the suites in it, also fails if the
 * rating of a host does not fit what those clients got meanwhile.
 */
export function judgeRatingOfEachTest(getPair: () => Pair, getRequests: () => readonly Request[]) {
  let ratings: Ratings | undefined;
  setup("follow the rating", () => {
    ratings = followRatings(getPair().lab.hosts);
  });
  teardown("the rating fits what clients got", function () {
    ratings?.close();
    const problems = judgeRatings({ requests: getRequests(), looks: ratings?.looks ?? [] });
    // This fails the test alone. An exception would end the suite.
    if (problems.length > 0 && this.test instanceof Hook) {
      this.test.error(new Error(problems.join("\n")));
    }
  });
}
