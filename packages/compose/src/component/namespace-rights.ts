/** Chooses the namespace of a new project, and checks a deploy against the limits of namespaces. */
import { type ActorOptions, ForbiddenError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import type { Input } from './commands.ts'
import type { Lan } from './context.ts'
import type { ProjectRecord } from './store.ts'

interface ResolvedPorts {
  readonly record: ProjectRecord
  readonly lan: Lan
  /** The ports as they would be published. */
  readonly ports: readonly string[]
  /** True if the LAN has no range, so that ports listen on the gateways' loopback interface. */
  readonly lacksAddress: boolean
}

/** Returns the fields that put a new project's record into its namespace. */
export function namespaceOfNew(
  input: Pick<Input<'project.deploy'>, 'namespace'>,
  { actor }: ActorOptions,
): Partial<Pick<ProjectRecord, 'version' | 'namespace'>> {
  const namespace = actor?.namespace ?? input.namespace ?? DEFAULT_NAMESPACE
  return namespace === DEFAULT_NAMESPACE ? {} : { version: 2, namespace }
}

/**
 * Claims the role for what a deploy takes beyond its namespace.
 * @throws {ForbiddenError} the caller is not `admin` on the network
 */
export function admitBeyond(beyond: string | undefined, { actor }: ActorOptions): void {
  if (actor === undefined || beyond === undefined) return
  if (actor.useNetworkAdmin === undefined)
    throw new ForbiddenError(`${actor.name} may not do that: ${beyond} needs admin on the network`)
  actor.useNetworkAdmin(beyond)
}

/** Treats a new port that falls back to loopback like one for which the file names that address. */
export function admitLoopback(
  { record, lan, ports, lacksAddress }: ResolvedPorts,
  options: ActorOptions,
): void {
  // Other namespaces never get such a port, as `namespaceLacks` says.
  if (!lacksAddress || record.namespace !== undefined) return
  const open = lan.vms.find(({ vm }) => vm === record.name)?.ports ?? []
  const port = ports.find((one) => !open.includes(one))
  admitBeyond(port && `without a LAN range, publishing ${port}`, options)
}

/** Returns the reasons for which the deploy must be refused. */
export function namespaceLacks(
  { name, namespace: wanted, source: { shares = [] } }: Input<'project.deploy'>,
  { record, lacksAddress }: Omit<ResolvedPorts, 'lan' | 'ports'>,
  { actor }: ActorOptions,
): string[] {
  const { namespace = DEFAULT_NAMESPACE } = record
  const isOther = namespace !== DEFAULT_NAMESPACE
  // A caller that may not list the shares would replace them with empty directories.
  const dropsShares = record.shares !== undefined && shares.length === 0
  return [
    (wanted ?? namespace) !== namespace &&
      `${name} is in the namespace ${namespace}, and cannot move to another`,
    isOther && shares.length > 0 && 'only projects in the namespace default can mount shares',
    isOther &&
      lacksAddress &&
      `the ports of ${name} need a LAN address. To do, as admin: mycelium lan range dhcp`,
    actor !== undefined &&
      dropsShares &&
      `${name} has shares: keeping them needs admin on the network, and dropping all needs a node`,
  ].filter((line) => line !== false)
}
