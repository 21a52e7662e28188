export { MemberSample } from "./ask-members.ts";
export { ServerLine } from "./ask-server.ts";
export { RunningQuestions, type ServiceQuestionPorts } from "./service-questions.ts";
