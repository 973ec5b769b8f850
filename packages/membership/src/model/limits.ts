/** Limits on everything that a peer, a disk or an operator sends. */

/** Every node sends heartbeats to every other one, so a cluster should stay at half of this. */
export const MEMBERS_MAX = 128
export const VOTERS_MAX = 32
/** How many voters a cluster chooses unless an operator asks for another number. An odd number is best. */
export const VOTERS_DEFAULT = 5
/** Ghosts and members together. At this limit the leader admits no node before a view is active. */
export const GHOSTS_MAX = 512
/** How many names keep their node id after their nodes have departed. */
export const NAMES_MAX = 512
export const VOTES_MAX = 1000
/** The largest share of the work of the layer above that a member may ask for. */
export const WEIGHT_MAX = 10
/** The length of a member's data, in UTF-16 units. */
export const DATA_LENGTH_MAX = 512
/** The number of notes in one proposal, and in one view. */
export const NOTES_MAX = 128
export const NOTE_LENGTH_MAX = 640
/** All notes of one proposal together, and of one view, in UTF-16 units. */
export const NOTES_LENGTH_MAX = 16_384
/** Pending admin commands per node, and the length of one in UTF-16 units. */
export const ADMIN_COMMANDS_MAX = 16
export const ADMIN_COMMAND_LENGTH_MAX = 512
export const ADDRESS_LENGTH_MAX = 256
export const CLUSTER_LENGTH_MAX = 64
export const REASON_LENGTH_MAX = 256
/** How many replaced clusters a view remembers. */
export const REPLACED_MAX = 16
export const PENDING_JOINS_MAX = 128
/** How many sent heartbeats are remembered, so that their echoes count. */
export const SENDS_MAX = 64
/** How many lease grants a voter tracks. At this limit it grants none to further processes. */
export const LEASE_GRANTS_MAX = 1024
/** Messages that wait until a record is on the disk. */
export const HELD_BACK_MAX = 1024
/** How many addresses a process learns from messages. */
export const ADDRESSES_MAX = 512
/** The highest lateness score. 0 is a process that runs on time (Lifeguard has the same range). */
export const LATENESS_MAX = 8
export const ROUND_MAX: number = 2 ** 48
/** The largest `founded`. At eight units per second from 2026 on, it is reached in 2094. */
export const FOUNDED_MAX: number = 2 ** 34

/** How many former sets of voters a view lists. */
export const FORMER_VOTERS_MAX = 5
