import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { callProject } from '../client.ts'
import type { Result } from '../commands.ts'
import { projectLines } from '../status/project-lines.ts'

/** Runs the failover drill on a project, prints the result and returns the exit code. */
export async function failOver(
  name: string,
  options: NodeOptions,
  context: CommandContext,
): Promise<number> {
  const init = { paths: pathsOf(options), signal: context.signal, onProgress: context.note }
  const report = await callProject('project.failover', { name }, init)
  context.result('mycelium.project.failover/1', report, () =>
    [...projectLines(report.project), ...verdictOf(report)].map((line) => context.typed(line)),
  )
  return report.ok ? EXIT_OK : EXIT_FAILED
}

function verdictOf({ ok, waitMs, urls, failures, project }: Result<'project.failover'>): string[] {
  if (!ok) return [`FAILED: ${failures.join('; ')}`]
  const wait = `${(waitMs / 1_000).toFixed(1)} s`
  return [
    project.survive === 'memory'
      ? `ok: a client waited ${wait}, its connection survived, and no service restarted.`
      : `ok: it booted on another machine, and was back after ${wait}. Connections ended.`,
    urls.length > 0
      ? `Responding as before: ${urls.join(', ')}`
      : 'No port was tested, because none is reachable from this machine.',
    project.survive === 'memory'
      ? 'A power failure takes a little longer. Test one next.'
      : 'A power failure takes a few seconds longer, since the lease must expire. Test one next.',
  ]
}
