/** The built-in alert agents: a mail, and a webhook. */
export { postWebhook } from "./post-webhook.ts";
export { sendMail } from "./send-mail.ts";
