import type { Advice } from '@mycelium/component'
import type { StateStatus } from './commands.ts'

/** Says which failures the network tolerates, and what to do next. One machine gets no advice. */
export function adviceOf(
  { voters, learners, pair, message }: StateStatus['primary'],
  hasWitness = false,
): Advice | undefined {
  if (voters + learners < 2) return undefined
  // Right after a join, the two machines have not yet told each other of the witness.
  const isForming = ['forming', 'unable'].includes(pair?.limit?.why ?? '')
  if (isForming || (pair === undefined && voters + learners === 2 && hasWitness)) {
    return {
      line: 'The network has a witness, which gets the third vote once both machines can use it.',
      steps: [['mycelium overview', 'shows which machine may fail']],
    }
  }
  if (pair === undefined && voters + learners === 2) {
    return {
      line: 'To survive the failure of either machine, the network needs a third vote.',
      steps: [
        ['mycelium witness add /mnt/nas/garden', 'a directory that both machines have mounted'],
      ],
    }
  }
  if (pair === undefined && voters < 3) {
    return {
      line: `So far the network has ${message}. Three full nodes vote once all have caught up.`,
      steps: [['mycelium members', 'shows which machines vote']],
    }
  }
  const isLimited = pair !== undefined && pair.mayDie.length < 2
  return {
    line: `The network has ${message}.`,
    steps: [
      isLimited
        ? ['mycelium status', 'shows which machine may fail']
        : ['mycelium deploy', 'in a directory with a compose.yaml'],
    ],
  }
}
