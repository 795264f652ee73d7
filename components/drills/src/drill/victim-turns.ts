/** Lets a failure hit each combination of roles on the two hosts of a VM. */
import type { DrillNode } from './drill-node.ts'
import type { Formation } from './formation.ts'

/** The victim's roles in rotation, the hardest first: it leads Raft, it runs the VM. */
export const TURNS = [
  { leads: true, runs: true },
  { leads: true, runs: false },
  { leads: false, runs: true },
  { leads: false, runs: false },
] as const

/** A network in which two machines host a VM, and one of them leads. */
export interface TwoHosts {
  readonly hosts: readonly [DrillNode, DrillNode]
  /** Waits until one of the hosts leads, and the failure of either is tolerated. */
  waitHealthy(): Promise<void>
}

/** Returns this turn's victim, and the node that must run the VM. */
export function turnOf(
  number: number,
  { hosts: [one, other] }: Pick<TwoHosts, 'hosts'>,
  leader: DrillNode,
): { readonly victim: DrillNode; readonly host: DrillNode } {
  const { leads, runs } = TURNS[number % TURNS.length] ?? TURNS[0]
  const otherThan = (node: DrillNode): DrillNode => (node === one ? other : one)
  const victim = leads ? leader : otherThan(leader)
  return { victim, host: runs ? victim : otherThan(victim) }
}

/** Returns the hosts of a network of three voters. The third is the gateway, which never fails. */
export function hostsOfThree(formation: Formation): TwoHosts {
  const [one, other, gateway] = formation.nodes
  if (!one || !other || !gateway) throw new TypeError('formation must have three nodes')
  const waitHealthy = async (): Promise<void> => {
    await formation.waitVoters()
    if ((await formation.leader()) !== gateway) return
    // A leader hands over before it is demoted.
    await one.command('members.change', { change: 'demote', node: gateway.id })
    await formation.wait(
      async () => ((await formation.leader()) === gateway ? 'the gateway leads' : undefined),
      'a change of the leader',
    )
    await one.command('members.change', { change: 'promote', node: gateway.id })
    await waitHealthy()
  }
  return { hosts: [one, other], waitHealthy }
}
