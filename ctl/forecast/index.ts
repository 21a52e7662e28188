export { type Audience, announceCommand, forecastingAgent } from "./forecasting-agent.ts";
