/** A deployed project with the services `web` and `db`, whose component runs its loops. */
import { expect } from 'vitest'
import { type ProjectRecord, ProjectStore } from '../../../src/component/store.ts'
import type { ComposeService } from '../../../src/core/model/project-source.ts'
import type { Part } from '../../../src/core/updates/schedule.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, ProjectsKit } from '../projects-kit.ts'

export const ROLLS_BACK = { deploy: { update_config: { failure_action: 'rollback' } } }

/** Returns a window of two hours that opens at this distance from now. */
export function windowIn(hours: number) {
  const at = (more: number) => new Date(Date.now() + more * 3_600_000).toISOString().slice(11, 16)
  return { from: at(hours), to: at(hours + 2), timeZone: 'UTC' }
}

export class UpdatesKit extends ProjectsKit {
  static async open(web: ComposeService = {}, config = { updateChecks: false }) {
    const kit = new UpdatesKit(config)
    kit.before['vm.console'] = () => {
      if (!kit.engine.health.has('web:1')) kit.engine.health.set('web:1', 'healthy')
    }
    await kit.deploy(
      sourceOf({ db: { image: 'db:1' }, web: { image: 'web:1', healthcheck: {}, ...web } }),
    )
    kit.engine.data = 'rows'
    await kit.component.start?.({ signal: new AbortController().signal })
    return kit
  }

  /** The image of `web`, its health, and the data. */
  get running(): string {
    const { Image, State } = this.engine.containers.get('web')!
    return `${Image} ${State.Status} ${State.Health?.Status} ${this.engine.data}`
  }

  /** The events since the deploy. */
  get told(): string[] {
    return [...this.events.values()].slice(1)
  }

  get findings(): string[] {
    const all = this.component.findings?.({ isPoll: false }) ?? []
    return all.map(({ kind, message, fix }) => `${kind.severity}: ${message}. To do: ${fix}`)
  }

  record(): Promise<ProjectRecord> {
    return new ProjectStore({ ...this.deps, state: this.state }).get(name, {})
  }

  /** Puts another image of `web` into the registry. */
  publish(version: number, how: 'good' | 'bad' | 'migrates' = 'good'): void {
    const { engine } = this
    const id = `web:1#${version}`
    engine.published.set('web:1', version)
    if (how !== 'good') engine.health.set(id, 'unhealthy')
    if (how !== 'migrates') return
    engine.onCompose = () => {
      if (engine.containers.get('web')?.Image === id) engine.data = 'migrated'
      engine.health.set('web:1#0', engine.data === 'rows' ? 'healthy' : 'unhealthy')
      return undefined
    }
  }

  /** Opens a window, waits until its work is done, and returns the events of that. */
  async window(part: Part = 'images', afterOpening = (): unknown => undefined): Promise<string[]> {
    const count = this.events.size
    const before = (await this.record()).updates?.attempts?.[part]?.at
    await this.run('project.schedule', { name, part, window: windowIn(-1) })
    afterOpening()
    await this.until(async () => {
      const { updates, guarded, underway } = await this.record()
      expect(updates?.attempts?.[part]?.at).not.toBe(before)
      expect(guarded ?? underway).toBeUndefined()
    })
    return [...this.events.values()].slice(count)
  }
}
