/**
 * Changes that cannot matter, each with the reason. Whoever finds a run in which one does matter
 * writes it down as a test and deletes the row.
 */
export interface Harmless {
  /** The end of the file's path. */
  readonly file: string
  readonly original: string | RegExp
  readonly replacements: readonly string[]
  readonly reason: string
}

export const harmless: readonly Harmless[] = [
  {
    file: 'cluster-order.ts',
    original: 'own.lastId < other.lastId',
    replacements: ['own.lastId <= other.lastId'],
    reason: 'the condition before it says that they differ',
  },
  {
    file: 'cluster-order.ts',
    original: 'own.clusterId > other.clusterId',
    replacements: ['own.clusterId >= other.clusterId'],
    reason: 'two clusters never have the same identity',
  },
  {
    file: 'paxos/proposer.ts',
    original: "''",
    replacements: ['"Stryker was here!"'],
    reason: 'only the compiler needs it: answers of nodes without a disk are refused before',
  },
  {
    file: 'read-order.ts',
    original: "''",
    replacements: ['"Stryker was here!"'],
    reason: 'only the compiler needs it: a text that is split has a first part',
  },
  {
    file: 'timing-words.ts',
    original: /^(''|\[\])$/,
    replacements: ['"Stryker was here!"', '["Stryker was here"]'],
    reason:
      'only the compiler needs it: a text that is split has a first part, and there are names',
  },
  {
    file: '/view.ts',
    original: 'a.node < b.node',
    replacements: ['a.node <= b.node'],
    reason: 'the condition before it says that they differ',
  },
  {
    file: '/quorum.ts',
    original: '2 * votes > total',
    replacements: ['2 * votes >= total'],
    reason: 'the condition before it has decided about an exact half',
  },
  {
    file: 'evidence.ts',
    original: 'a < b',
    replacements: ['true', 'false', 'a <= b'],
    reason: 'a link that is noted in both directions leads to the same cut',
  },
  {
    file: '/membership.ts',
    original:
      /^(turn < LOOPBACK_TURNS_MAX|turn \+= 1|'messages of a node to itself come to an end')$/,
    replacements: ['true', 'turn <= LOOPBACK_TURNS_MAX', 'turn -= 1', '""'],
    reason: 'only a fault of the package itself leads there',
  },
  {
    file: '/membership.ts',
    original: "'unborn'",
    replacements: ['""'],
    reason: 'any seed will do for a state that is only reported',
  },
  {
    file: 'lease/holder.ts',
    original: 'now - sentAt <= timing.promiseMs',
    replacements: ['true', 'now - sentAt < timing.promiseMs'],
    reason: 'only keeps the table small: an echo of a heartbeat that old is refused anyway',
  },
  {
    file: 'lease/holder.ts',
    original: 'before < since',
    replacements: ['before <= since'],
    reason: 'writes the value that is there',
  },
  {
    file: 'lease/holder.ts',
    original: 'until < end',
    replacements: ['until <= end'],
    reason: 'writes the value that is there',
  },
  {
    file: 'paxos/leadership.ts',
    original: "current.kind === 'leader'",
    replacements: ['false'],
    reason: 'a leader hears its own heartbeats, and so refuses like everybody who hears a leader',
  },
  {
    file: '.ts',
    original: /^(default:\s+)?unreachable\(\w+\)$/,
    replacements: [';', 'default:'],
    reason: 'the compiler knows that there is no other kind',
  },
  {
    file: '.ts',
    original: /^(state\.(now|members\.silentMs)|spokeAt).* [<>] /,
    replacements: [
      'state.now <= state.evidence.judgeFrom',
      'state.members.silentMs(node, state.now) >= 1.5 * state.timing.heartbeatMs',
      'state.members.silentMs(member.node, state.now) >= 1.5 * state.timing.heartbeatMs',
      'spokeAt >= since + state.timing.suspectMs',
      'state.now - notesAt <= state.timing.notesMs',
      'state.now - join.askedAt >= 3 * state.timing.heartbeatMs',
    ],
    reason: 'the leader looks again a moment later, and no promise depends on the instant',
  },
  {
    file: '/admission.ts',
    original: "''",
    replacements: ['"Stryker was here!"'],
    reason: 'whoever is told the leader does not read the reason',
  },
  {
    file: '/cut.ts',
    original: '(mask >> index) % 2 === 1',
    replacements: ['(mask >> index) % 2 !== 1'],
    reason:
      'tries the same sets in another order, without the set of all nodes, which is never needed',
  },
  {
    file: '/cut.ts',
    original: 'worth < bestWorth',
    replacements: ['worth <= bestWorth'],
    reason: 'of two sets with the same worth either will do',
  },
  {
    file: '/cut.ts',
    original: 'mask < 2 ** nodes.length',
    replacements: ['mask <= 2 ** nodes.length'],
    reason: 'the set that it adds is empty, and an empty set cuts no link',
  },
  {
    file: 'evidence.ts',
    original: '[]',
    replacements: ['["Stryker was here"]'],
    reason: 'no node has such a name',
  },
  {
    file: '/quorum-report.ts',
    original: '[]',
    replacements: ['["Stryker was here"]'],
    reason: 'no node has such a name',
  },
  {
    file: '/review.ts',
    original: '[]',
    replacements: ['["Stryker was here"]'],
    reason: 'no node has such a name',
  },
  {
    file: '/membership.ts',
    original: /^default:\s+return$/,
    replacements: ['default:'],
    reason: 'nothing follows',
  },
  {
    file: '/next-view.ts',
    original: "''",
    replacements: ['"Stryker was here!"'],
    reason: 'the reason of the view replaces it at the end of the same function',
  },
  {
    file: '/notes.ts',
    original: 'known.number >= message.number',
    replacements: ['known.number > message.number'],
    reason: 'a copy of a message says the same',
  },
  {
    file: 'change-voters-max.ts',
    original: "''",
    replacements: ['"Stryker was here!"'],
    reason: 'neither text is a number',
  },
  {
    file: '/notes.ts',
    original: 'turn < longest',
    replacements: ['turn <= longest'],
    reason: 'no member has a text for one more turn',
  },
  {
    file: 'paxos/leadership.ts',
    original: 'storageId === undefined',
    replacements: ['false'],
    reason: 'substitutes.ts counts no grant without a disk',
  },
  {
    file: '/receive.ts',
    original: /^(wasSuspect|state\.members\.isSuspect.*)$/,
    replacements: ['true'],
    reason: 'judges the peers more often, with the same result',
  },
  {
    file: '/self-watch.ts',
    original: 'state.now + 1',
    replacements: ['state.now - 1'],
    reason: 'only a rounded instant is not in the future',
  },
  {
    file: '/self-watch.ts',
    original: 'leftMs > third',
    replacements: ['leftMs >= third'],
    reason: 'the machine wakes once more, a millisecond later',
  },
  {
    file: '.ts',
    original: /^'(nominate|duplicate|refused)'$/,
    replacements: ['""'],
    reason: 'any text will do that nothing else is limited by',
  },
  {
    file: '/timing.ts',
    original: "' '",
    replacements: ['""'],
    reason: 'the names between the numbers keep them apart',
  },
  {
    file: 'start.ts',
    original: '[...known].sort()',
    replacements: ['[...known]'],
    reason: 'the order of names in a sentence for people',
  },
  {
    file: 'namesakes.ts',
    original: '[...namesOf(own)].sort()',
    replacements: ['[...namesOf(own)]'],
    reason: 'the order of names in a sentence for people',
  },
  {
    file: '/admission.ts',
    original: 'from.node === state.self.node',
    replacements: ['false'],
    reason: 'the process tells itself who leads, and knows it',
  },
  {
    file: '/cut.ts',
    original: '[]',
    replacements: ['["Stryker was here"]'],
    reason: 'only the compiler needs it: a link that is left has two nodes',
  },
  {
    file: '/electorate.ts',
    original: '-1',
    replacements: ['+1'],
    reason: 'the results are only compared with each other',
  },
  {
    file: '/electorate.ts',
    original: 'node === state.self.node',
    replacements: ['false'],
    reason: 'a process never suspects itself, and only a voter plans a view',
  },
  {
    file: 'evidence.ts',
    original: 'evict.has(member.node) || isSameProcess(member, state.self)',
    replacements: ['false', 'evict.has(member.node) && isSameProcess(member, state.self)'],
    reason:
      'a process is never silent to itself, and for others the leader looks again a moment later',
  },
  {
    file: 'failure-detector.ts',
    original: 'at < earliest',
    replacements: ['at <= earliest'],
    reason: 'writes the value that is there',
  },
  {
    file: 'fencing.ts',
    original: /^(fencing.state === 'failed'|next < Infinity)$/,
    replacements: ['true', 'next <= Infinity'],
    reason: 'the machine wakes once more, or sets an alarm that never rings',
  },
  {
    file: '/self-watch.ts',
    original: 'times.length === 0',
    replacements: ['false'],
    reason: 'sets an alarm that never rings',
  },
  {
    file: '.ts',
    original: /^(!hasPlace\(state\)|state\.life\.joining !== undefined)$/,
    replacements: ['true'],
    reason: 'a process that has a place does not ask for one',
  },
  {
    file: '/installation.ts',
    original: 'voter.node === node',
    replacements: ['true'],
    reason: 'two disks never have the same identity',
  },
  {
    file: '/installation.ts',
    original: /^(leave.stage === 'leaving'.*|member\?.leaving === true|true)$/,
    replacements: [
      'false',
      'true',
      "leave.stage === 'leaving' || member?.leaving === true",
      "leave.stage !== 'leaving'",
      'member?.leaving !== true',
    ],
    reason: 'a process repeats its wish until a view fulfils it',
  },
  {
    file: '/membership.ts',
    original: '!state.life.ended',
    replacements: ['true'],
    reason: 'nothing leaves a process that has ended',
  },
  {
    file: '/membership.ts',
    original: /^takeOwnMessages\(state\)$/,
    replacements: [';'],
    reason: 'the messages are taken at the end of the same step',
  },
  {
    file: '.ts',
    original:
      /^(wish\.incarnation === member|memberOf\(view, node\)\?\.incarnation === leave)\.incarnation$/,
    replacements: ['true'],
    reason: 'each view drops the wishes of processes that it does not have',
  },
  {
    file: '/review.ts',
    original: 'false',
    replacements: ['true'],
    reason: 'a silent member is evicted, whether it said goodbye or not',
  },
  {
    file: '/spread.ts',
    original: 'from === state.self.node',
    replacements: ['false'],
    reason: 'a process that sends itself its view learns nothing',
  },
  {
    file: '/state.ts',
    original: /^(node !== self|node === state.self.node|\[\.\.\.new Set\(names\)\]\.filter.*)$/,
    replacements: ['true', 'false', '[...new Set(names)]'],
    reason: 'a process that tells itself what it knows learns nothing',
  },
  {
    file: '/state.ts',
    original: /^state\.lease\.void\(\)$/,
    replacements: [';'],
    reason: 'a process that has ended does not act, whatever its lease says',
  },
  {
    file: '/succession.ts',
    original: 'node !== state.self.node',
    replacements: ['true'],
    reason:
      'a leader that leaves is marked first, and the next line leaves out all that are marked',
  },
  {
    file: 'lease/supporter.ts',
    original: 'promises.size >= PROMISES_MAX',
    replacements: ['true'],
    reason: 'what has run out is forgotten earlier',
  },
  {
    file: 'ordered-view.ts',
    original: 'view.voters === planned.voters',
    replacements: ['false'],
    reason: 'the same voters are chosen again',
  },
]
