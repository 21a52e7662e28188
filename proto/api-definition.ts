import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import type { MethodDefinition } from "@grpc/grpc-js";
import protobuf from "protobufjs";
import type { ApiCall, MessageCodec, MessageSource } from "./message-source.ts";
import { API_NAMES, LOADER_OPTIONS, PROTO_FILE, protoFolders } from "./proto-files.ts";

export interface ApiDefinition {
  /** The calls by name, as gRPC takes them. */
  readonly service: Readonly<Record<string, MethodDefinition<object, object>>>;
  readonly problemList: MessageCodec;
}

export function loadApiDefinition(): ApiDefinition {
  const source = loadMessages();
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

/**
 * Loads the messages from the .proto files beside or above the program. The build replaces this
 * module with compiled messages (compile-messages.ts), because reading the files takes longer than
 * a call.
 */
export function loadMessages(): MessageSource {
  const program = dirname(realpathSync(process.argv[1] ?? "/"));
  const folder = protoFolders(program).find((each) => existsSync(join(each, PROTO_FILE)));
  if (folder === undefined) throw new Error(`no proto/${PROTO_FILE} beside or above ${program}`);
  const root = readProtoFiles(folder);
  return {
    calls: listCalls(root),
    codecOf: (typeName) => {
      const type = root.lookupType(typeName);
      return {
        serialize: (message) => Buffer.from(type.encode(type.fromObject(message)).finish()),
        deserialize: (bytes) => type.toObject(type.decode(bytes), LOADER_OPTIONS),
      };
    },
  };
}

export function readProtoFiles(folder: string): protobuf.Root {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(folder, target);
  root.loadSync(PROTO_FILE, { keepCase: LOADER_OPTIONS.keepCase });
  root.resolveAll();
  return root;
}

/** The calls of the service in the order of its file. */
export function listCalls(root: protobuf.Root): readonly ApiCall[] {
  const service = root.lookupService(API_NAMES.service);
  const nameOf = (type: protobuf.Type | null): string => type?.fullName.replace(/^\./, "") ?? "";
  return service.methodsArray.map((method) => ({
    name: method.name,
    request: nameOf(method.resolvedRequestType),
    response: nameOf(method.resolvedResponseType),
    isRequestStream: method.requestStream === true,
    isResponseStream: method.responseStream === true,
  }));
}
