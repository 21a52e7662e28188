/**
 * The scheduler's input, indexed for many changes in a row. An action sees only the history entries
 * of its own resource, so that its cost does not grow with the number of resources.
 */
import {
  type NodeName,
  type ResourceHistory,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../agent/core/model/index.ts";

/** The entries of one node's history. */
interface Book {
  /** In the order of the history. */
  readonly entries: Map<ResourceId, ResourceHistory>;
  /** The same entries by the resource's configured id: a clone may have several. */
  readonly byResource: Map<ResourceId, readonly ResourceHistory[]>;
  lastCallId: number;
}

/** A scheduler's input that is changed one resource at a time. */
export class HistoryIndex {
  /** The input without the history entries, which are in the books. */
  #rest: SchedulerInput;
  readonly #books = new Map<NodeName, Book>();

  constructor(input: SchedulerInput) {
    this.#rest = input;
    for (const { node, resources } of input.histories) {
      const book = this.#bookOf(node);
      for (const entry of resources) {
        const id = withoutNumber(entry.resource);
        book.byResource.set(id, [...(book.byResource.get(id) ?? []), entry]);
        enter(book, entry);
      }
    }
  }

  /** The input with only the entries of this resource and its instances. */
  about(resource: ResourceId): SchedulerInput {
    return this.#with(({ byResource }) => byResource.get(withoutNumber(resource)) ?? []);
  }

  /** Stores a changed result of `about`. */
  keep(resource: ResourceId, changed: SchedulerInput): void {
    const id = withoutNumber(resource);
    this.#rest = changed;
    for (const { node, resources } of changed.histories) {
      const book = this.#bookOf(node);
      for (const { resource: former } of book.byResource.get(id) ?? []) {
        if (resources.every((entry) => entry.resource !== former)) book.entries.delete(former);
      }
      book.byResource.set(id, resources);
      for (const entry of resources) enter(book, entry);
    }
  }

  /** The call id of the next operation on a node. */
  nextCallId(node: NodeName): number {
    return this.#bookOf(node).lastCallId + 1;
  }

  /** The input with all entries. */
  whole(): SchedulerInput {
    return this.#with(({ entries }) => [...entries.values()]);
  }

  #with(entriesOf: (book: Book) => readonly ResourceHistory[]): SchedulerInput {
    const histories = this.#rest.histories.map((history) => {
      return { ...history, resources: entriesOf(this.#bookOf(history.node)) };
    });
    return { ...this.#rest, histories };
  }

  #bookOf(node: NodeName): Book {
    const book = this.#books.get(node) ?? {
      entries: new Map(),
      byResource: new Map(),
      lastCallId: 0,
    };
    this.#books.set(node, book);
    return book;
  }
}

function enter(book: Book, entry: ResourceHistory): void {
  book.entries.set(entry.resource, entry);
  book.lastCallId = Math.max(book.lastCallId, ...entry.records.map(({ callId }) => callId));
}
