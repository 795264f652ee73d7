import type { DrillNode } from '../drill-node.ts'
import type { FailoverDeps } from '../failover.ts'
import type { Formation } from '../formation.ts'
import type { HealthFault, Role } from './options.ts'

export type ScenarioDeps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'> & {
  readonly slack: number
}

/** A fault that is in effect. */
export interface Injection {
  readonly victim: DrillNode
  /** `status` must show a warning about the victim with one of these names. */
  readonly names: readonly string[]
  /** Checks that everything which does not depend on the faulty part still works. */
  expectWorking(): Promise<void>
  /** Applies the suggested fix, and waits until the network is healthy again. */
  repair(): Promise<void>
}

/** A test network for some kinds of faults. Disposing it ends all of its daemons. */
export interface Scenario extends AsyncDisposable {
  readonly formation: Formation
  form(): Promise<void>
  inject(fault: HealthFault, role: Role): Promise<Injection>
}

/** Picks a victim with the given Raft role, and one other node. */
export async function chooseVictim(
  formation: Formation,
  role: Role,
): Promise<{ readonly victim: DrillNode; readonly other: DrillNode }> {
  const leader = await formation.leader()
  const follower = formation.nodes.find((node) => node !== leader) ?? leader
  return role === 'leader'
    ? { victim: leader, other: follower }
    : { victim: follower, other: leader }
}

/** Writes to the shared state through this node, retrying until that succeeds. */
export async function writeKey(formation: Formation, node: DrillNode): Promise<void> {
  const put = async (): Promise<undefined> =>
    void (await node.type(['kv', 'put', 'drill', 'value']))
  await formation.wait(() => put().catch(String), 'a write to the shared state')
}
