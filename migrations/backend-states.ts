/** `backend-orders.json`: the backends that an operator has put into maintenance. */
import {
  BACKEND_MODE,
  COUNT,
  list,
  mapOf,
  object,
  optional,
  TEXT,
} from "../agent/core/model/index.ts";
import { openChecked } from "./opened.ts";

/** A list of `BackendOrder`. */
export const BACKEND_ORDERS = list(
  object({
    resource: TEXT,
    name: TEXT,
    mode: BACKEND_MODE,
    count: COUNT,
    node: TEXT,
    reason: optional(TEXT),
  }),
);

const BACKENDS = object({
  orders: BACKEND_ORDERS,
  seen: mapOf(object({ worker: TEXT, modes: mapOf(BACKEND_MODE) })),
});

/** The orders, and the last reading of each server. */
export function openBackendOrders(file: string, stored: unknown) {
  return openChecked(file, stored, BACKENDS);
}
