import { suite } from "mocha";
import { testRandomTrees } from "../../test/support/site/random-trees.ts";

suite("root's work on random trees", () => testRandomTrees(Number(process.env["LB_TREES"] ?? 15)));
