import type { MethodDefinition } from "@grpc/grpc-js";
import type { ApiCall, MessageCodec, MessageSource } from "./message-source.ts";
import { API_NAMES } from "./proto-files.ts";
import { loadMessages } from "./reflected-messages.ts";

export interface ApiDefinition {
  /** The calls by name, as gRPC takes them. */
  readonly service: Readonly<Record<string, MethodDefinition<object, object>>>;
  readonly problemList: MessageCodec;
}

let loaded: ApiDefinition | undefined;

/** Once for all connections: from the sources, loading takes longer than a call. */
export function loadApiDefinition(): ApiDefinition {
  loaded ??= defineApi(loadMessages());
  return loaded;
}

function defineApi(source: MessageSource): ApiDefinition {
  const methods = source.calls.map((call) => [call.name, defineCall(source, call)]);
  return {
    service: Object.fromEntries(methods),
    problemList: source.codecOf(API_NAMES.problemList),
  };
}

function defineCall(source: MessageSource, call: ApiCall): MethodDefinition<object, object> {
  const request = source.codecOf(call.request);
  const response = source.codecOf(call.response);
  return {
    path: `/${API_NAMES.service}/${call.name}`,
    // The name under which the server looks for its handler.
    originalName: `${call.name.charAt(0).toLowerCase()}${call.name.slice(1)}`,
    requestStream: call.isRequestStream,
    responseStream: call.isResponseStream,
    requestSerialize: request.serialize,
    requestDeserialize: request.deserialize,
    responseSerialize: response.serialize,
    responseDeserialize: response.deserialize,
  };
}
