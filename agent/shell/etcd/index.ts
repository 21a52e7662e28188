export { AddressBook } from "./address-book.ts";
export { EtcdWitness } from "./etcd-witness.ts";
export { tryMembers } from "./try-members.ts";
