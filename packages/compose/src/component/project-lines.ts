import { inOneLine, renderTable } from '@mycelium/component/cli'
import type { ProjectView } from './commands.ts'

/** Formats a project's status and the next steps, as `ps` prints them. */
export function projectLines({
  name,
  state,
  message,
  services,
  urls,
  notes,
}: ProjectView): string[] {
  const [first, ...more] = services.map(({ name, condition, exitCode, image = '' }) => [
    name,
    condition === 'failed' && exitCode !== undefined ? `failed with ${exitCode}` : condition,
    image,
  ])
  const details = [...(first ? renderTable(first, more) : []), ...urls, ...notes]
  return [`${name} is ${state}: ${message}`, ...details.map((line) => `  ${line}`)].map(inOneLine)
}

/** Formats a deployed project. For a new one that can fail over, it suggests the drill. */
export function deployedLines(project: ProjectView, isNew: boolean): string[] {
  const isTestable = isNew && project.vm?.isProtected === true
  const next = `next: mycelium drill failover ${project.name}  # test that it survives a failure`
  return [...projectLines(project), ...(isTestable ? [next] : [])]
}
