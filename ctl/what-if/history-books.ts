/**
 * The facts while many actions change them. An action of a resource gets the histories of that
 * resource alone, so that its cost does not grow with the number of the others.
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
  /** The same by the id of the configuration: a clone may have several. */
  readonly byResource: Map<ResourceId, readonly ResourceHistory[]>;
  lastCallId: number;
}

/** Facts that are changed resource by resource. */
export class HistoryBooks {
  /** All but the entries of the histories, which are in the books. */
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

  /** The facts with the entries of this resource and its instances, and of no other. */
  about(resource: ResourceId): SchedulerInput {
    return this.#with(({ byResource }) => byResource.get(withoutNumber(resource)) ?? []);
  }

  /** Takes back what `about` has given, after its change. */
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

  /** The number of the next operation on a node. */
  nextCallId(node: NodeName): number {
    return this.#bookOf(node).lastCallId + 1;
  }

  /** The facts with all entries. */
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
