export { RunningQuestions, type ServiceQuestionPorts } from "./service-questions.ts";
