/** Compares a manifest with the network, and changes its VM, for `deploy` and Kubernetes. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import { toDo } from '@mycelium/interface/errors'
import type { CommandInput, CommandOptions, CommandResult } from '../commands.ts'
import {
  changeInputOf,
  changesOf,
  describeDifference,
  type Unmet,
  type VmChange,
  withoutUnmet,
} from '../manifest-changes.ts'

type Vm = CommandResult<'vm.list'>['vms'][number]
type NewVm = CommandInput<'vm.create'>

/** Executes a command in the daemon. */
export type CallVms = <Name extends 'vm.plan' | 'vm.change' | 'vm.protect' | 'vm.show'>(
  name: Name,
  input: CommandOptions<Name>,
) => Promise<CommandResult<Name>>

export interface Review {
  readonly plan: CommandResult<'vm.plan'>
  /** The settings that the VM can have. */
  readonly wanted: NewVm
  /** One line for each setting that it cannot have. */
  readonly warnings: readonly string[]
  /** How the existing VM differs from `wanted`. */
  readonly changes: readonly VmChange[]
  /** Those differences as a text. */
  readonly differences: string
}

const NEW_SETTINGS = ['tuning', 'diskBus', 'networkModel', 'cloudInit', 'sshKeys'] as const
const EXTRAS = ['tpm', 'secureBoot'] as const
const OLD_DAEMON = 'the daemon is older than this command'
const RESTART = 'restart the daemon to update it'

/** Asks the daemon which settings of a manifest can be met. It changes nothing. */
export async function reviewManifest(
  call: CallVms,
  asked: NewVm,
  existing: Vm | undefined,
): Promise<Review> {
  const first = await call('vm.plan', { ...asked, fits: true })
  const unknown = first.hasExtras ? [] : EXTRAS.filter((key) => asked[key])
  const unmet = [
    ...(first.unmet ?? unmetByOldDaemon(asked)),
    ...unknown.map((setting) => ignored({ setting })),
  ]
  const wanted = withoutUnmet(asked, unmet)
  const plan = first.unmet || unmet.length === 0 ? first : await call('vm.plan', wanted)
  const changes = existing ? changesOf(existing, wanted) : []
  const differences = changes.map(describeDifference).join(', ')
  return { plan, wanted, changes, differences, warnings: unmet.map(({ why }) => why) }
}

/** A daemon that does not fit manifests gets only what its own `deploy` would have sent. */
function unmetByOldDaemon(asked: NewVm): Unmet[] {
  const unknown = NEW_SETTINGS.filter((key) => asked[key])
  return [
    ...(asked.cpus > 1 ? [{ setting: 'cpus', instead: 1 }] : []),
    ...(asked.diskMebibytes && !asked.survive ? [{ setting: 'diskMebibytes' }] : []),
    ...unknown.map((setting) => ({ setting })),
  ].map(ignored)
}

function ignored(one: Omit<Unmet, 'why'>): Unmet {
  return { ...one, why: toDo(`${one.setting}: ignored, because ${OLD_DAEMON}`, RESTART) }
}

/**
 * Gives a VM the settings of its manifest, and keeps its disk. If one of them cannot be changed, it
 * rejects with `ERR_NODE_CONFLICT` and changes nothing.
 */
export async function replaceVm(
  call: CallVms,
  existing: Vm,
  { plan, wanted, changes }: Review,
): Promise<Vm> {
  const { name, backups: standbyCount } = wanted
  const fixed = changes.filter(({ effect }) => effect === 'never').map(describeDifference)
  if (fixed.length > 0) {
    throw new ConflictError(`${name} has ${fixed.join(', ')}, which cannot be changed`, {
      remedy: 'choose another name',
    })
  }
  if (plan.unmet === undefined) throw new NotReadyError(OLD_DAEMON, { fix: RESTART })
  const { vm } = await call('vm.change', changeInputOf(existing, wanted))
  return standbyCount === vm.backups
    ? vm
    : (await call('vm.protect', { name, backups: standbyCount })).vm
}

/** @throws {ConflictError} a project or a Kubernetes object decides the VM's settings */
export function checkUnowned({ name, belongsTo }: Vm): void {
  if (belongsTo) throw new ConflictError(`${name} belongs to ${belongsTo}: change that instead`)
}
