// Only root can give links to another user, and `npm test` runs without it.
import { suite } from "mocha";
import { testRandomTrees } from "../../test/support/site/random-trees.ts";

suite("root's work on random trees with another user's links", () => testRandomTrees(25));
