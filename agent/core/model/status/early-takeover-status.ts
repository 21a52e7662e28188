/** Whether a pair with the profile `guest` takes over early, as the status reports it. */

/** The reasons for waiting at least the token timeout, by their codes. */
export const EARLY_TAKEOVER_OBSTACLES = {
  protected: "the pair has fencing, watchdogs or a witness",
  "more-moves": "a takeover would start more than addresses",
  "no-segment": "the hosts do not move the address by ARP or NDP",
  "other-server": "the server is not httpd, nginx or HAProxy under its built-in agent",
  "short-drain": "drain-timeout or handover_timeout is below 2 minutes",
  "no-peer": "the hosts are not in contact",
  "peer-cannot": "the other host's release cannot drain after a takeover",
  unmanaged: "a resource is not managed",
  "not-ready": "no standby is ready",
  data: "the server has data, which each host keeps for itself",
  udp: "the server listens for UDP, which cannot be drained",
  transparent: "the server is a transparent proxy, whose connections cannot be drained",
  "no-own-mac": "the hosts are not known to have a hardware address each",
  "no-forwarding": "forwarding has failed in the self-test or in the last drain",
  filtered: "the network drops what the standby forwards, as a filter against spoofing does",
  untried: "forwarding by the standby could not be tried yet",
  costly: "a move would cost clients something, as a warning of the status says",
  draining: "a drain is under way",
} as const;

/** One of `EARLY_TAKEOVER_OBSTACLES`. */
export type EarlyTakeoverObstacle = keyof typeof EARLY_TAKEOVER_OBSTACLES;

/** Both members are empty if nothing stands in the way. */
export interface EarlyTakeoverStatus {
  readonly obstacle: string;
  readonly reason: string;
}
