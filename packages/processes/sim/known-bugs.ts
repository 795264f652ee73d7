import type { Patch } from '@mycelium/test-support/patched-sources'

/** Bugs that the simulation must find, each with the first seed that does. */
export const KNOWN_BUGS: readonly (Patch & { readonly name: string; readonly seed: number })[] = [
  {
    name: 'repeated input is taken twice',
    seed: 1,
    file: 'processes/src/core/process-state.ts',
    right: 'bytes.subarray(session.acceptedBytes - offset)',
    wrong: 'bytes',
  },
  {
    name: 'input after a gap is taken',
    seed: 1,
    file: 'processes/src/core/process-state.ts',
    right: ' || offset > session.acceptedBytes',
    wrong: '',
  },
  {
    name: 'a new leader repeats what a pipe has delivered',
    seed: 1,
    file: 'processes/src/core/process-state.ts',
    right: 'Math.max(piped.get(writer) ?? 0, offset)',
    wrong: 'offset',
  },
  {
    name: 'a pipe acknowledges what is not in the log',
    seed: 8,
    file: 'processes/src/replica/pipe-reader.ts',
    right: 'take(STDOUT, pending.start)',
    wrong: 'take(STDOUT, pending.end)',
  },
  {
    name: 'output leaves with one vote',
    seed: 5,
    file: 'processes/src/core/output-vote.ts',
    right: 'other === ballot ? 0 :',
    wrong: 'other === ballot ? own.length :',
  },
  {
    name: 'one replica decides the exit',
    seed: 3,
    file: 'processes/src/core/state-votes.ts',
    right: 'if (isSeconded(votes.exitVotes, vote)) ',
    wrong: '',
  },
  {
    name: 'one replica decides the snapshot',
    seed: 13,
    file: 'processes/src/core/state-votes.ts',
    right: ' && isSeconded(votes.snapshotVotes, vote)',
    wrong: '',
  },
]
