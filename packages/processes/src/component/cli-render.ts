/** Renders processes for people. */
import { renderTable } from '@mycelium/component/cli'
import type { ProcessView } from './commands.ts'

const nameOf = ({
  node,
  name,
}: {
  readonly node?: string | undefined
  readonly name?: string | undefined
}): string => name ?? node ?? 'every node'
const mebibytes = (bytes: number): number => Math.ceil(bytes / 2 ** 20)

/** Returns the line that says where a process runs. */
export function renderPlace({ name, replicas, listen, state, message }: ProcessView): string {
  if (state === 'exited') return `${name}: ${message}.`
  const nodes = replicas.map(nameOf)
  const where = `${nodes.slice(0, -1).join(', ')} and ${nodes.at(-1)}`
  const address = listen ? `, at ${listen.address} of ${nameOf(listen)}` : ''
  const health =
    state === 'running' ? 'Any one may fail or miscompute' : `It is ${state}: ${message}`
  return `${name} runs on ${where}${address}. ${health}.`
}

export function renderList({ processes: views }: { processes: ProcessView[] }): readonly string[] {
  if (views.length === 0) return ['There is no process.']
  const rows = views.map((view) => [
    view.name,
    view.state,
    view.replicas
      .map((one) => {
        const mark = one.state === 'ready' ? one.role : one.state
        return mark === 'follower' ? nameOf(one) : `${nameOf(one)} (${mark})`
      })
      .join(', '),
    `${mebibytes(view.memoryBytes)}/${mebibytes(view.memoryBytesMax)} MiB`,
    view.listen ? `${view.listen.address} of ${nameOf(view.listen)}` : '-',
    view.pipeTo ?? '-',
  ])
  const notes = views.flatMap(({ name, state, message, outvoted, isPipeBroken }) => [
    ...(state === 'running' ? [] : [`${name}: ${message}`]),
    ...(isPipeBroken ? [`${name}: its reader was killed, so its output waits for a new pipe`] : []),
    ...outvoted.map((one) => {
      const at = new Date(one.atMs).toISOString()
      return `${name}: the ${one.subject} of ${nameOf(one)} was outvoted at ${at}`
    }),
  ])
  const table = renderTable(['NAME', 'STATE', 'REPLICAS', 'MEMORY', 'LISTENS', 'PIPES TO'], rows)
  return notes.length === 0 ? table : [...table, '', ...notes]
}
