import type { DrillNode } from '../drill-node.ts'
import type { FailoverDeps } from '../failover.ts'
import type { Formation } from '../formation.ts'
import type { HealthFault, Role } from './options.ts'

export type SceneDeps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'> & {
  readonly slack: number
}

/** A fault that is in effect. */
export interface Injection {
  readonly victim: DrillNode
  /** `status` must show a warning of the victim with one of these names. */
  readonly names: readonly string[]
  /** Resolves when all that does not depend on the faulty part is seen to work. */
  goOn(): Promise<void>
  /** Does what the remedy says, and resolves when the network is whole again. */
  repair(): Promise<void>
}

/** A network of daemons for some kinds of faults. Disposing of it ends them all. */
export interface Scene extends AsyncDisposable {
  readonly formation: Formation
  form(): Promise<void>
  inject(fault: HealthFault, role: Role): Promise<Injection>
}

/** The leader of the shared state, or one of its followers, and another node. */
export async function castOf(
  formation: Formation,
  role: Role,
): Promise<{ readonly victim: DrillNode; readonly other: DrillNode }> {
  const leader = await formation.leader()
  const follower = formation.nodes.find((node) => node !== leader) ?? leader
  return role === 'leader'
    ? { victim: leader, other: follower }
    : { victim: follower, other: leader }
}

/** Resolves when the shared state has taken a write through this node. */
export async function writeKey(formation: Formation, node: DrillNode): Promise<void> {
  const put = async (): Promise<undefined> =>
    void (await node.type(['kv', 'put', 'drill', 'value']))
  await formation.wait(() => put().catch(String), 'a write to the shared state')
}
