/** Good and bad files of a certificate, as people put them together. */
import { type Issued, issueCertificate, lockKey, type Order } from "./issue-certificate.ts";

export interface PemFiles {
  readonly chain: string;
  readonly key: string;
}

/** A root with two intermediates. Each certificate is issued later than the one before. */
export class PemAuthority {
  readonly root = issueCertificate("root");
  readonly first = issueCertificate("first", { by: this.root });
  readonly second = issueCertificate("second", { by: this.root });
  #count = 0;

  issue(order: Order = {}): Issued {
    const from = -1 + this.#count++ / 1000;
    return issueCertificate("shop.test", { by: this.first, days: [from, 90], ...order });
  }

  whole(order: Order = {}): PemFiles {
    const { pem, key } = this.issue(order);
    return { chain: pem + (order.by ?? this.first).pem, key };
  }
}

/** `refusal` matches the cause; absent: the files are good. */
export interface PemForm {
  readonly name: string;
  readonly make: () => PemFiles;
  readonly refusal?: RegExp;
}

export function listPemForms(authority: PemAuthority): readonly PemForm[] {
  const { root, first, second } = authority;
  const joined = (join: (pem: string) => string, order?: Order) => (): PemFiles => {
    const { pem, key } = authority.issue(order);
    return { chain: join(pem), key };
  };
  const withKey = (keyOf: (own: Issued) => string) => (): PemFiles => {
    const own = authority.issue();
    return { chain: own.pem + first.pem, key: keyOf(own) };
  };
  const expired = issueCertificate("expired", { by: root, days: [-9, -2] });
  const namesake = issueCertificate("first", { by: root });
  const missing = /intermediate certificate is missing or outdated/;
  const bad: readonly (readonly [string, PemForm["make"], RegExp])[] = [
    ["joined lines", joined((pem) => pem.trimEnd() + first.pem), /two lines are joined in line/],
    ["joined lines in the chain", joined((pem) => pem + first.pem.trimEnd() + root.pem), /joined/],
    ["the chain first", joined((pem) => first.pem + pem), /wrong order/],
    ["a chain that is cut short", joined((pem) => `${pem + first.pem.slice(0, 200)}\n`), /PEM/],
    ["no intermediate", joined((pem) => pem), missing],
    ["the former intermediate", joined((pem) => pem + first.pem, { by: second }), missing],
    ["an intermediate with another key", joined((pem) => pem + namesake.pem), missing],
    ["an indented intermediate", joined((pem) => pem + first.pem.replace(/^-/gm, " -")), missing],
    ["an expired intermediate", () => authority.whole({ by: expired }), /has expired/],
    ["the key of another certificate", withKey(() => second.key), /does not belong/],
    ["a locked key", withKey(lockKey), /pass phrase/],
    ["a weak key", () => authority.whole({ rsaBits: 1024 }), /key is too weak/],
    ["an empty file", joined(() => ""), /no certificate/],
  ];
  const good: readonly (readonly [string, PemForm["make"]])[] = [
    ["another intermediate", () => authority.whole({ by: second })],
    ["the root as well", joined((pem) => pem + first.pem + root.pem)],
    ["the root before the intermediate", joined((pem) => pem + root.pem + first.pem)],
    ["line ends of Windows", joined((pem) => (pem + first.pem).replaceAll("\n", "\r\n"))],
    ["a byte order mark", joined((pem) => `\uFEFF${pem}${first.pem}`)],
    ["text between the blocks", joined((pem) => `subject=shop\n${pem}\n# CA\n\n${first.pem}`)],
    ["an RSA key", () => authority.whole({ rsaBits: 2048 })],
  ];
  return [
    ...bad.map(([name, make, refusal]) => ({ name, make, refusal })),
    ...good.map(([name, make]) => ({ name, make })),
  ];
}
