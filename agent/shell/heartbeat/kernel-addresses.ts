import { isIPv6 } from "node:net";
import { canonicalAddress } from "../../../base/index.ts";
import type {
  AddressPlace,
  KernelAnswer,
  KernelTask,
  LeaseRequest,
} from "../../core/model/index.ts";
import type { KernelAddresses, KernelTalk } from "../../ports/index.ts";
import type { IpAnswer, LeaseBatch } from "./lease-batch.ts";

/** The addresses of this host, changed and read through one long-lived `ip`. */
export function openKernelAddresses(batch: Pick<LeaseBatch, "run">): KernelAddresses {
  return {
    tell: (task, talk) => {
      // A rejection is a broken invariant and ends the process.
      tell(batch, task, talk).catch((error: unknown) => {
        setImmediate(() => {
          throw error;
        });
      });
    },
  };
}

async function tell(
  batch: Pick<LeaseBatch, "run">,
  task: KernelTask,
  talk: KernelTalk,
): Promise<void> {
  let writtenAt = performance.now();
  const refuse = (): string | null => {
    writtenAt = performance.now();
    return talk.refuse();
  };
  const isFresh = task.kind === "add" && task.isFresh;
  const where = task.kind === "add" || task.kind === "renew" ? task.request : task.place;
  // One question shows all addresses that are changed together. For a renewal, the question comes
  // before the change.
  const question = task.kind === "renew" ? { look: showLine(where) } : { check: showLine(where) };
  const answer = await batch.run(linesOf(task), { refuse, isFresh, ...question });
  talk.answer(Math.floor(writtenAt), read(answer, where));
}

type Where = Pick<AddressPlace, "ip" | "nic">;

function linesOf(task: KernelTask): readonly string[] {
  switch (task.kind) {
    case "add":
    case "renew":
      return [replaceLine(task.request, task.lifetimeSec)];
    case "show":
      return [];
    case "remove":
      return task.prefixLengths.map((length) => deleteLine(task.place, length));
  }
}

/** Reads the prefix lengths of the address on that NIC; other questions may have shown more. */
function read(answer: IpAnswer, { ip, nic }: Where): KernelAnswer {
  if (answer.kind !== "answered") return answer;
  const { shown, problem } = answer;
  const address = canonicalAddress(ip);
  const own = shown.filter((each) => each.ip === address && each.nic === nic);
  const prefixLengths = [...new Set(own.map(({ prefixLength }) => prefixLength))];
  return { kind: "answered", prefixLengths, problem };
}

/** All addresses of the same family on the NIC. */
function showLine({ ip, nic }: Where): string {
  return `addr show dev ${nic} to ${isIPv6(ip) ? "::" : "0.0.0.0"}/0`;
}

function deleteLine({ ip, nic }: Where, prefixLength: number): string {
  return `addr del ${ip}/${prefixLength} dev ${nic}`;
}

function replaceLine(request: LeaseRequest, lifetimeSec: number): string {
  const { ip, prefixLength, nic, broadcast, label } = request;
  const isV6 = isIPv6(ip);
  const more = [
    ...(broadcast === null || isV6 ? [] : ["broadcast", broadcast]),
    ...(label === null || isV6 ? [] : ["label", label]),
    // Duplicate address detection would hold the address back for a second.
    ...(isV6 ? ["nodad"] : []),
    ...(request.hasPrefixRoute === false ? ["noprefixroute"] : []),
    ...(request.metric === undefined ? [] : ["metric", request.metric]),
  ];
  const preferredSec = isV6 && request.isPreferredSource === false ? 0 : lifetimeSec;
  const lifetime = `valid_lft ${lifetimeSec} preferred_lft ${preferredSec}`;
  return ["addr replace", `${ip}/${prefixLength}`, "dev", nic, lifetime, ...more].join(" ");
}

/** An address on an interface, under one name however the address is spelled. */
export function placeOf(ip: string, nic: string): AddressPlace {
  const address = canonicalAddress(ip);
  return { name: `${address} ${nic}`, address, ip, nic };
}
