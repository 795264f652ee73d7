import { renderTable } from '@mycelium/component/cli'
import { costLines } from '@mycelium/vms/core'
import { restartsText } from '../../core/status/restarts.ts'
import { isLateNote } from '../../core/status/troubles.ts'
import { sizeText, usageText } from '../../core/status/usage.ts'
import type { ProjectView } from '../commands.ts'
import { originLine } from './following.ts'

/** Formats a project's status and the next steps, as `ps` prints them. */
export function projectLines({
  name,
  namespace,
  state,
  message,
  services,
  usage,
  updates,
  vm,
  git,
  isFollowing,
  isFollowingPaused,
  followsAs,
  urls,
  notes,
}: ProjectView): string[] {
  const [first, ...more] = services.map(serviceCells)
  const later = `later ones${followsAs ? ` as ${followsAs}` : ''}`
  const following = isFollowingPaused
    ? `; it is set to follow ${later}, but gets none`
    : `; it follows ${later}`
  const details = [
    ...(first ? renderTable(first, more) : []),
    ...(usage ? [usageText(usage)] : []),
    ...(vm?.hostMemory ? [`hosts: ${vm.hostMemory.message}`] : []),
    ...(vm?.cost ? costLines(vm.cost) : []),
    ...(vm?.delay ? [`delay: ${vm.delay.message}`] : []),
    ...(namespace ? [`namespace: ${namespace}`] : []),
    ...(updates?.windows.length ? [`updates: ${updates.windows.join('; ')}`] : []),
    ...(git ? [`commit: ${originLine(git)}${isFollowing ? following : ''}`] : []),
    ...urls,
    ...notes,
  ]
  return [`${name} is ${state}: ${message}`, ...details.map((line) => `  ${line}`)]
}

function serviceCells(service: ProjectView['services'][number]): string[] {
  const { name, condition, exitCode, image = '', memoryBytes, memoryLimitBytes, restarts } = service
  const limit = memoryLimitBytes === undefined ? '' : ` of ${sizeText(memoryLimitBytes)}`
  const remarks = [
    ...(memoryBytes === undefined ? [] : [`memory: ${sizeText(memoryBytes)}${limit}`]),
    ...(restarts ? [restartsText(restarts)] : []),
  ]
  return [
    name,
    condition === 'failed' && exitCode !== undefined ? `failed with ${exitCode}` : condition,
    image,
    remarks.join('; '),
  ]
}

/** Formats a deployed project. It suggests the drill if a new one answers and is protected. */
export function deployedLines(project: ProjectView, isNew: boolean): string[] {
  const answers = project.state === 'running' && !project.notes.some(isLateNote)
  const isTestable = isNew && answers && project.vm?.isProtected === true
  const next = `next: mycelium drill failover ${project.name}  # test that it survives a failure`
  return [...projectLines(project), ...(isTestable ? [next] : [])]
}
