/** Finds the projects, VMs and volumes of the network. */
import { type ActorOptions, UsageError } from '@mycelium/component'
import type { ProjectDisks } from '@mycelium/compose/component'
import type { AbortOptions } from '@mycelium/interface'
import type { Snapshots } from '@mycelium/storage/component'
import { THROWAWAY_OWNER, type VmTemplate } from '@mycelium/vms'
import { DEFAULT_NAMESPACE, isTestCopy } from '@mycelium/component/core'
import type { Context } from './context.ts'
import { chooseKey, type Guest, keyOf, nameOf, type Subject } from './manifest.ts'

/**
 * Lists all that can be backed up. A project's guest and a VM's volume count as their owner. For a
 * remote caller, it lists only the guests of the namespace for which that was admitted.
 */
export async function listSubjects(context: Context, options: ActorOptions): Promise<Subject[]> {
  const { projectDisks, vmDisks, call } = context
  const [projects, vms, { volumes }] = await Promise.all([
    projectDisks.templates(options),
    vmDisks.templates(options),
    call('volume.list', {}, options),
  ])
  const isOwn = ({ settings }: VmTemplate): boolean =>
    !['project ', THROWAWAY_OWNER].some((owner) => settings.belongsTo?.startsWith(owner))
  const all: Subject[] = [
    ...projects.map((one) => ({ version: 1, kind: 'project', ...one }) as const),
    ...vms.filter(isOwn).map((vm) => ({ version: vm.extras ? 2 : 1, kind: 'vm', vm }) as const),
    ...volumes
      .filter(({ belongsTo, state }) => belongsTo === undefined && state !== 'incomplete')
      .map(
        ({
          id,
          name,
          sizeBytes,
          copiesWanted: copies,
          copiesMin,
          dataClass,
          isEncrypted: encrypt,
          rules,
          engine,
        }) => {
          const volume = { name, sizeBytes, copies, copiesMin, dataClass, encrypt, rules, engine }
          return { version: 1, kind: 'volume', id, volume } as const
        },
      ),
  ]
  const { actor } = options
  // A caller without a namespace was admitted by a role on the network.
  const isVisible = (one: Subject): boolean =>
    actor?.namespace === undefined ||
    (one.kind !== 'volume' && (one.vm.settings.namespace ?? DEFAULT_NAMESPACE) === actor.namespace)
  return all.filter((one) => isVisible(one) && !isTestCopy(nameOf(one)))
}

/** @throws {UsageError} there is nothing of that name */
export function chooseSubject(all: readonly Subject[], name: string): Subject {
  const key = chooseKey(all.map(keyOf), name)
  const found = all.find((one) => keyOf(one) === key)
  if (found) return found
  const known = all.length === 0 ? '' : `; there are ${all.map(keyOf).slice(0, 20).join(', ')}`
  throw new UsageError(`there is no project, VM or volume ${name}${known}`)
}

export async function findSubject(
  context: Context,
  name: string,
  options: AbortOptions,
): Promise<Subject> {
  return chooseSubject(await listSubjects(context, options), name)
}

/** Returns the snapshots of a subject's kind. Those of projects also report progress. */
export function snapshotsOf(
  context: Context,
  { kind }: Subject,
): Pick<ProjectDisks, keyof Snapshots> {
  return { project: context.projectDisks, vm: context.vmDisks, volume: context.volumeSnapshots }[
    kind
  ]
}

/** Adds the ports that each guest has on the LAN. */
export async function withLanPorts(
  { call }: Context,
  subjects: readonly Subject[],
  options: AbortOptions,
): Promise<Subject[]> {
  if (subjects.every(({ kind }) => kind === 'volume')) return [...subjects]
  const { vms: published } = await call('house.list', {}, options)
  return subjects.map((one): Subject => {
    const own = published.find(({ vm }) => vm === nameOf(one))
    if (one.kind === 'volume' || own === undefined) return one
    const { ports, outgoing, address } = own
    const isShared =
      address !== undefined && published.some((other) => other !== own && other.address === address)
    return { ...one, lan: { ports, outgoing, address, isShared } } satisfies Guest
  })
}
