/** Many addresses that move at once share their commands and their readings of the kernel. */

/**
 * Makes one call of `answerAll` out of many questions. The first one begins a round at once; those
 * that come while a round is under way make up the next. `answerAll` must not reject.
 */
export function inRounds<Question, Answers>(
  answerAll: (questions: readonly Question[]) => Promise<Answers>,
): (question: Question) => Promise<Answers> {
  let last: Promise<unknown> = Promise.resolve();
  let next: { readonly questions: Question[]; readonly answers: Promise<Answers> } | null = null;
  return (question) => {
    if (next === null) {
      const questions: Question[] = [];
      const answers = last.then(() => {
        next = null;
        return answerAll(questions);
      });
      last = answers;
      next = { questions, answers };
    }
    next.questions.push(question);
    return next.answers;
  };
}
