/** Creates a project, a VM or a volume with the content of a snapshot or a backup. */
import { codeOf, UsageError, withRemedy } from '@mycelium/component'
import { describeRules, restoreRules } from '@mycelium/component/core'
import { vmName } from '@mycelium/lan'
import { type DiskContent, type VmTemplate, whyReserved } from '@mycelium/vms'
import type { Result } from './commands.ts'
import { VOLUME_KEY_PREFIX } from './constants.ts'
import type { Context, Job } from './context.ts'
import type { Guest, Subject } from './manifest.ts'

/**
 * - `original` replaces what was lost, with its address and its ports.
 * - `copy` lives beside its original, and so has no ports and no route out.
 * - `test` is a copy without standbys, which always boots.
 */
export type Role = 'original' | 'copy' | 'test'

export interface Creation {
  readonly subject: Subject
  readonly name: string
  readonly role: Role
  /** Undefined for a VM without a disk. */
  readonly content: DiskContent | undefined
}

export async function create(
  context: Context,
  { subject, role, content, ...given }: Creation,
  job: Job,
): Promise<Result<'snapshot.clone'>> {
  const { kind } = subject
  const stored = kind === 'volume' ? subject.volume : subject.vm.settings
  const { rules, dropped } = restoreRules(stored.rules, context.members())
  const ruleNotes = dropped
    ? [`Rules about nodes that are not in this network were dropped: ${describeRules(dropped)}.`]
    : []
  if (kind === 'volume') {
    const name = given.name.replace(VOLUME_KEY_PREFIX, '')
    const { sizeBytes, fill, resumption } = content!
    const options = { ...job, resumption }
    // A new volume needs a machine for each replica, so `complete` sets their number.
    const volume = { ...subject.volume, copies: undefined, name, sizeBytes, rules }
    await context.createVolumeFrom(volume, fill, options).catch(async (error: unknown) => {
      if (codeOf(error) !== 'ERR_STORAGE_NO_ENGINE') throw error
      await context.createVolumeFrom({ ...volume, engine: 'embedded' }, fill, options)
      ruleNotes.push('This network has no Ceph cluster, so the volume has the embedded engine.')
    })
    await complete(context, name, subject, job)
    return { kind, name, isIsolated: false, notes: ruleNotes }
  }
  const { name } = given
  const complaint = vmName.safeParse(name).error?.issues[0]
  if (complaint) throw new UsageError(`the name ${name} ${complaint.message}`)
  const refusal = role === 'copy' && whyReserved(name)
  if (refusal) throw new UsageError(refusal)
  const vm = templateFor({ ...subject.vm, settings: { ...subject.vm.settings, rules } }, name, role)
  if (kind === 'vm') await context.vmDisks.createFrom(vm, content, job)
  else await context.projectDisks.createFrom({ vm, deployment: subject.deployment }, content!, job)
  const notes = role === 'original' ? await complete(context, name, subject, job) : []
  return {
    kind,
    name,
    isIsolated: vm.isIsolated,
    notes: [...notes, ...ruleNotes, ...scratchNotes(subject), ...tpmNotes(subject, role)],
  }
}

/** Gives a volume its replicas, or an original its ports. Returns what went wrong. Idempotent. */
export async function complete(
  context: Context,
  name: string,
  subject: Subject,
  job: Job,
): Promise<string[]> {
  if (subject.kind !== 'volume') return await publish(context, name, subject, job)
  await context.volumes.change(name, { copies: subject.volume.copies }, job)
  return []
}

/** Warns that the volumes of a project with `--survive restart` are in no snapshot or backup. */
export function scratchNotes(subject: Subject): string[] {
  if (subject.kind === 'volume' || subject.vm.settings.survive !== 'restart') return []
  return ['With --survive restart, volumes are on a scratch disk, which is not included.']
}

function tpmNotes({ vm: { settings } }: Guest, role: Role): string[] {
  if (!settings.tpm || role === 'original') return []
  return [
    `It has a copy of the TPM of ${settings.name}, with all of its keys: each can open what the ` +
      'other has sealed, and pass for the other.',
  ]
}

function templateFor(vm: VmTemplate, name: string, role: Role): VmTemplate {
  if (role === 'original') return vm
  const { address: _, belongsTo: __, ...settings } = vm.settings
  const copy = { ...settings, name, ports: [], apartFrom: [] }
  if (role === 'copy') return { ...vm, settings: copy, isIsolated: settings.network }
  const alone = { ...copy, backups: 0, unprotected: 'continue', isUncounted: true } as const
  return { ...vm, settings: alone, isIsolated: settings.network, isStopped: false }
}

/** Publishes the ports again, at their former address if that is free. Returns what went wrong. */
async function publish({ call }: Context, vm: string, { lan }: Guest, job: Job): Promise<string[]> {
  if (lan === undefined) return []
  const { address, ...wish } = lan
  // A port has the form `[ADDRESS:]OWN:GUEST/PROTOCOL`.
  const atAddress = wish.ports.map((port) => (/:.*:/.test(port) ? port : `${address}:${port}`))
  try {
    if (address !== undefined && !wish.isShared)
      await call('house.publish', { ...wish, vm, ports: atAddress }, job).catch(() => {})
    await call('house.publish', { ...wish, vm }, job)
    return []
  } catch (error) {
    job.signal.throwIfAborted()
    return [`The ports of ${vm} (${wish.ports.join(', ')}) are not published: ${withRemedy(error)}`]
  }
}
