/** The agents' own text helper, apart from index.ts so that using it does not load the agents. */
export { oneLine } from "../../resource-agents/text.ts";
