/** Versions of a project, and ways to interrupt the changes between them. */
import { expect } from 'vitest'
import { ProjectStore } from '../../../src/component/store.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, type ProjectsKit } from '../projects-kit.ts'

/** Returns a project with the image `web:NUMBER` and the port 80 + NUMBER. */
export function version(number: number, rest: Partial<ProjectSource> = {}): ProjectSource {
  const ports = [{ service: 'web', port: 80 + number, protocol: 'tcp' }] as const
  const originals = [{ path: 'compose.yaml', text: `# version ${number}\n` }]
  return sourceOf({ web: { image: `web:${number}` } }, { ports, originals, ...rest })
}

/** Returns the image and the state of the service, the published ports and the data. */
export function stateOf({ engine, lan }: ProjectsKit): string {
  const { Image, State } = engine.containers.get('web')!
  const ports = lan.vms[0]?.ports.map((port) => /\b8\d\b/.exec(port)?.[0]).join()
  return `${Image} ${State.Status} ${ports} ${engine.data}`.trim()
}

/** Kills the command when it has replaced the service, and has not yet started it. */
export function dieInCompose(kit: ProjectsKit): void {
  kit.engine.onCompose = (words) => {
    if (words.includes('--no-start')) return undefined
    kit.engine.onCompose = () => undefined
    kit.killCommands()
    return 'killed'
  }
}

export function dieBefore(kit: ProjectsKit, command: keyof ProjectsKit['before']): void {
  kit.before[command] = () => {
    delete kit.before[command]
    kit.killCommands()
    throw new Error('killed')
  }
}

/** Lets the reconciler run until nothing is under way, and returns the events since `count`. */
export async function reconciled(kit: ProjectsKit, count = kit.events.size): Promise<string[]> {
  await kit.component.start?.({ signal: new AbortController().signal })
  const records = new ProjectStore(kit.deps)
  await kit.until(async () => expect((await records.get(name, {})).underway).toBeUndefined())
  return [...kit.events.values()].slice(count)
}
