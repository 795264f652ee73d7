/** Chooses the namespace of a new project, and checks a deploy against the limits of namespaces. */
import type { ActorOptions } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { isForLan } from '../../core/lan-ports.ts'
import type { Input } from '../commands.ts'
import type { Lan } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

/** Returns the fields that put a new project's record into its namespace. */
export function namespaceOfNew(
  input: Input<'project.deploy'>,
  { actor }: ActorOptions,
): Partial<Pick<ProjectRecord, 'version' | 'namespace'>> {
  const namespace = actor?.namespace ?? input.namespace ?? DEFAULT_NAMESPACE
  return namespace === DEFAULT_NAMESPACE ? {} : { version: 2, namespace }
}

/** Returns the reasons for which the deploy must be refused. */
export function namespaceLacks(
  { name, namespace: wanted, source: { shares = [], ports } }: Input<'project.deploy'>,
  { record, lan }: { readonly record: ProjectRecord; readonly lan: Lan },
  { actor }: ActorOptions,
): string[] {
  const { namespace = DEFAULT_NAMESPACE } = record
  const isOther = namespace !== DEFAULT_NAMESPACE
  // Without a range, ports listen on the loopback interface of the gateways.
  const takesLoopback = lan.range === undefined && ports.some(isForLan)
  // A caller that may not list the shares would replace them with empty directories.
  const dropsShares = record.shares !== undefined && shares.length === 0
  return [
    (wanted ?? namespace) !== namespace &&
      `${name} is in the namespace ${namespace}, and cannot move to another`,
    isOther && shares.length > 0 && 'only projects in the namespace default can mount shares',
    isOther &&
      takesLoopback &&
      `the ports of ${name} need a LAN address. To do, as admin: mycelium lan range dhcp`,
    actor !== undefined &&
      dropsShares &&
      `${name} has shares: keeping them needs admin on the network, and dropping all needs a node`,
  ].filter((line) => line !== false)
}
