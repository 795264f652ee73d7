/** Formats the results of the `vm` commands. */
import { stripVTControlCharacters } from 'node:util'
import { type CommandContext, renderDuration, renderTable } from '@mycelium/component/cli'
import { describeRules } from '@mycelium/component/core'
import type { CommandResult } from '../commands.ts'
import { describeScrub } from '../../schemas/disk-scrub.ts'
import { costLines } from '../../core/costs/cost-lines.ts'
import { warningLine } from './warning-line.ts'

export type Vm = CommandResult<'vm.list'>['vms'][number]
type Here = NonNullable<CommandResult<'vm.show'>['here']>

const NO_VM = 'there is no VM: mycelium vm create NAME --image redis'

/** Removes a guest's colors and tabs, which would be hard to read when they are escaped. */
export function plain(line: string): string {
  return stripVTControlCharacters(line).replaceAll('\t', '  ')
}

export function renderList(
  { vms }: CommandResult<'vm.list'>,
  typed: CommandContext['typed'],
): readonly string[] {
  return vms.length === 0 ? [typed(NO_VM)] : renderVms(vms, typed)
}

export function renderChanged(
  { vm, project }: { readonly vm: Vm } & Pick<CommandResult<'vm.change'>, 'project'>,
  typed: CommandContext['typed'],
): readonly string[] {
  if (project === undefined) return renderVms([vm], typed)
  const details = project.state === 'running' ? [] : [typed(`See why: mycelium ps ${vm.name}`)]
  return [`${vm.name} is ${project.state}`, ...project.urls, ...details].map(plain)
}

export function renderVms(vms: readonly Vm[], typed: CommandContext['typed']): readonly string[] {
  return renderTable(
    ['NAME', 'STATE', 'ADDRESS', 'NODE', 'STANDBYS', 'MEMORY', 'IMAGE', 'MESSAGE'],
    vms.map((vm) => [
      vm.name,
      vm.state,
      addressOf(vm),
      vm.node ?? '',
      `${Math.min(vm.protectedBy.length, vm.backups)} of ${vm.backups}`,
      `${vm.memoryMebibytes} MiB`,
      vm.image,
      plain(typed(vm.message)),
    ]),
  )
}

function addressOf({ address = '', reachedAt = [], unreachable }: Vm): string {
  if (unreachable !== undefined) return `${address}, not from here`
  return reachedAt.length > 0 ? reachedAt.join(' ') : address
}

export function renderVm(
  shown: CommandResult<'vm.show'>,
  typed: CommandContext['typed'],
): readonly string[] {
  const { vm, here, takeover, output } = shown
  return [
    ...renderVms([vm], typed),
    ...renderDevices(vm),
    ...(vm.lanMac ? ['', typed(`on the LAN as ${vm.lanMac}; its address: mycelium lan`)] : []),
    ...renderVolume(vm).map((line) => typed(line)),
    ...renderScrub(vm),
    ...(vm.rules ? ['', `rules: ${describeRules(vm.rules)}`] : []),
    ...(vm.hostMemory ? ['', `memory: ${vm.hostMemory.message}`] : []),
    ...(vm.cost ? ['', ...costLines(vm.cost)] : []),
    ...(vm.delay ? ['', `delay: ${vm.delay.message}`] : []),
    ...(vm.siteDelay ? ['', `sites: ${vm.siteDelay}`] : []),
    ...renderUnable(vm),
    ...(vm.warnings ? ['', ...vm.warnings.map((one) => warningLine(typed(one)))] : []),
    ...(vm.unreachable === undefined ? [] : ['', `unreachable from here: ${vm.unreachable}`]),
    ...(here ? ['', `here: ${here.role}, ${here.text}`, ...renderPace(here)] : []),
    ...(takeover ? [`taken over at epoch ${takeover.epoch}`] : []),
    ...(output.length > 0 ? ['', ...withoutRepeats(output).map(plain)] : []),
  ]
}

/** A project's guest repeats one line while it waits for its first deploy. */
function withoutRepeats(lines: readonly string[]): readonly string[] {
  return lines.filter((line, index) => line !== lines[index - 1])
}

function renderDevices(vm: Vm): readonly string[] {
  const { firmware, diskMebibytes, diskBus = 'virtio', networkModel = 'virtio' } = vm
  if (firmware === undefined) return []
  const devices = [
    `firmware ${firmware}${vm.secureBoot ? ' with Secure Boot' : ''}`,
    `${diskBus} disk of ${diskMebibytes} MiB`,
    `${networkModel} card`,
    ...(vm.tpm ? ['TPM 2.0'] : []),
    ...(vm.cdrom ? [`second CD ${vm.cdrom}`] : []),
  ]
  return ['', devices.join(', ')]
}

function renderVolume({ volume }: Vm): readonly string[] {
  if (volume === undefined) return []
  const { name, mebibytes, isEncrypted } = volume
  const size = `${mebibytes} MiB${isEncrypted ? ', encrypted' : ''}`
  return ['', `disk: ${size}; its replicas: mycelium volume show ${name}`]
}

function renderScrub({ scrub }: Vm): readonly string[] {
  if (scrub === undefined) return []
  const ago = renderDuration(Math.max(0, Date.now() - scrub.at))
  return ['', `disks compared ${ago} ago: ${describeScrub(scrub)}`]
}

function renderUnable({ name, unable = [] }: Vm): readonly string[] {
  if (unable.length === 0) return []
  return ['', ...unable.map(({ node, why }) => `${node} cannot take over ${name}: ${why}`)]
}

function renderPace({ pace, delay, pauseMs, lagMs, tier }: Here): readonly string[] {
  if (pace === undefined || pauseMs === undefined || lagMs === undefined) return []
  const slowed = `slowed down by ${Math.round(100 * (delay?.slowdown ?? pace.intensity))} %`
  const state = delay && delay.delayMs > delay.maxDelayMs ? 'behind' : pace.state
  const waited = delay ? `, output waited up to ${delay.delayMs} ms` : ''
  const [pause, lag] = [pauseMs, lagMs].map((ms) => `${ms.toFixed(1)} ms`)
  return [
    `checkpoints: ${pause} pause, replicated after ${lag}${tier ? `, tier ${tier}` : ''}`,
    `pace: ${state}, ${slowed}, latency ${pace.profile}${waited}`,
  ]
}
