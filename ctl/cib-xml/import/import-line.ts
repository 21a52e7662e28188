/** One line of an import's report: an item of the document and what became of it. */
export interface ImportLine {
  readonly kind: "carried" | "changed" | "dropped" | "outOfScope";
  readonly subject: string;
  /** An explanation for people; may be empty for an item that is carried over. */
  readonly text: string;
}
