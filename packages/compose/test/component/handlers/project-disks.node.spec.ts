/** Tests the snapshots around changes of a project, the ways back, and clones. */
import { NotReadyError } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import { contextOf } from '../../../src/component/running.ts'
import { readDetails } from '../../../src/component/deploy/deployment.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, type ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

const HOUR_MS = 3_600_000
const WATCHED = {
  healthcheck: { test: ['CMD', 'true'] },
  deploy: { update_config: { failure_action: 'rollback' } },
}

/** Returns a project with the image `web:NUMBER` and the port 80 + NUMBER. */
function version(number: number, settings: object = {}): ProjectSource {
  const ports = [{ service: 'web', port: 80 + number, protocol: 'tcp' }] as const
  return sourceOf({ web: { image: `web:${number}`, ...settings } }, { ports })
}

const reasonsOf = (kit: ProjectsKit): string[] => kit.vmDisks.snapshots.map((one) => one.reason)

/** Returns the running image, the published ports and the data. */
function stateOf({ engine, lan }: ProjectsKit): string {
  const ports = lan.vms[0]?.ports.map((port) => /\b8\d\b/.exec(port)?.[0]).join()
  return `${engine.containers.get('web')?.Image} ${ports} ${engine.data}`.trim()
}

async function failInCompose(kit: ProjectsKit, change: () => Promise<unknown>): Promise<void> {
  kit.engine.onCompose = (words) => (words.includes('--no-start') ? undefined : 'it is broken')
  await expect(change()).rejects.toThrow('it is broken')
  kit.engine.onCompose = () => undefined
}

async function failInPull(kit: ProjectsKit, source: ProjectSource): Promise<void> {
  kit.engine.unknown.add(source.model.services['web']!.image!)
  await expect(kit.deploy(source)).rejects.toThrow('cannot be pulled')
  kit.engine.unknown.clear()
}

describe('the snapshot before a change', () => {
  it('is taken after a flush, but not of a new or unchanged project', async () => {
    const kit = await deployed(version(1))
    await kit.deploy(version(1))
    await kit.run('project.update', { name, only: 'images' })
    expect(reasonsOf(kit)).toEqual([])
    await kit.deploy(version(2))
    kit.engine.outdated.add('web:2')
    await kit.run('project.update', { name, only: 'images' })
    expect([reasonsOf(kit), kit.engine.syncCount]).toEqual([['deploy', 'update'], 2])
    expect(kit.lines).toContain(
      'took a snapshot; to undo this update and keep all data: mycelium rollback shop --keep-data',
    )
    expect(stateOf(kit)).toBe('web:2#1 82')
    await kit.disks.rollBack(name, 'update-2', {})
    expect(stateOf(kit)).toBe('web:2#0 82')
  })

  it('is taken if only an image with pull_policy: always has changed', async () => {
    const source = sourceOf({
      db: { image: 'db:1' },
      web: { image: 'web:1', pull_policy: 'always' },
    })
    const kit = await deployed(source)
    kit.engine.outdated.add('db:1')
    await kit.deploy(source)
    expect(reasonsOf(kit)).toEqual([])
    kit.engine.outdated.add('web:1')
    expect((await kit.deploy(source)).changes).toEqual(['service web: replaced'])
    expect(reasonsOf(kit)).toEqual(['deploy'])
  })

  it('is kept for an hour while a failed deploy is repeated', async () => {
    const kit = await deployed(version(1))
    await failInCompose(kit, () => kit.deploy(version(2)))
    await failInCompose(kit, () => kit.deploy(version(3)))
    expect(reasonsOf(kit)).toEqual(['deploy'])
    Object.assign(kit.vmDisks.snapshots[0]!, { time: kit.clock.unixMs() - HOUR_MS })
    await kit.deploy(version(3))
    expect(reasonsOf(kit)).toEqual(['deploy', 'deploy'])
  })

  it('is kept while a failed update is repeated', async () => {
    const kit = await deployed(version(1))
    kit.engine.outdated.add('web:1')
    const update = () => kit.run('project.update', { name, only: 'images' })
    await failInCompose(kit, update)
    await update()
    expect(reasonsOf(kit)).toEqual(['update'])
  })

  it('is taken again after an attempt that left the old services running', async () => {
    const kit = await deployed(version(1))
    await failInPull(kit, version(2))
    kit.engine.data = 'later'
    await kit.deploy(version(2))
    await kit.disks.rollBack(name, kit.vmDisks.snapshots.at(-1)!.name, {})
    expect(stateOf(kit)).toBe('web:1#0 81 later')
  })

  it('only warns if it fails, and that of an earlier deploy never stands in', async () => {
    const kit = await deployed(version(1))
    await kit.deploy(version(2))
    kit.vmDisks.failure = new NotReadyError('no room')
    await failInCompose(kit, () => kit.deploy(version(3)))
    expect(kit.lines).toContain('warning: no snapshot can undo this deploy: no room')
    kit.engine.health.set('web:4', 'unhealthy')
    await kit.deploy(version(4, WATCHED))
    expect([stateOf(kit), reasonsOf(kit)]).toEqual(['web:4#0 84', ['deploy']])
  })
})

describe('rollback', () => {
  it('returns data, services and ports, and can be undone', async () => {
    const kit = await deployed(version(1))
    kit.engine.data = 'old'
    await kit.deploy(version(2), { isShared: true })
    kit.engine.data = 'new'
    const undo = await kit.disks.rollBack(name, 'deploy-1', {})
    expect([stateOf(kit), kit.lan.vms[0]?.host]).toEqual(['web:1#0 81 old', 'shop.local'])
    expect((await kit.plan(version(1))).changes).toEqual([])
    await kit.disks.rollBack(name, undo.name, {})
    expect([stateOf(kit), kit.lan.vms[0]?.host]).toEqual(['web:2#0 82 new', 'shared.local'])
  })

  it('closes the ports that the project did not have', async () => {
    const kit = await deployed()
    await kit.deploy(version(1))
    await kit.disks.rollBack(name, 'deploy-1', {})
    expect(kit.lan.vms).toEqual([])
  })

  it('moves the ports when it is repeated after the gateways failed', async () => {
    const kit = await deployed(version(1))
    await kit.deploy(version(1), { isShared: true })
    kit.before['house.publish'] = () => Promise.reject(new Error('cut off'))
    await expect(kit.disks.rollBack(name, 'deploy-1', {})).rejects.toThrow('cut off')
    delete kit.before['house.publish']
    await kit.disks.rollBack(name, 'deploy-1', {})
    expect(kit.lan.vms[0]?.host).toBe('shop.local')
  })
})

describe('revert', () => {
  async function atSecondVersion(): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    await kit.deploy(version(2))
    kit.engine.data = 'kept'
    return kit
  }

  it('returns services and ports, keeps the data, and undoes itself', async () => {
    const kit = await atSecondVersion()
    expect(await kit.disks.previewRevert(name, {})).toEqual(['service web: replaced'])
    expect(await kit.disks.revert(name, {})).toEqual(['service web: replaced'])
    expect(stateOf(kit)).toBe('web:1#0 81 kept')
    await kit.disks.revert(name, {})
    expect(stateOf(kit)).toBe('web:2#0 82 kept')
  })

  it('returns to before a deploy that failed in Compose', async () => {
    const kit = await atSecondVersion()
    await failInCompose(kit, () => kit.deploy(version(3)))
    await kit.disks.revert(name, {})
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:2#0 82 kept', 'running'])
  })

  it('publishes the ports of its version after a deploy that failed to pull', async () => {
    const kit = await atSecondVersion()
    await failInPull(kit, version(3))
    await kit.disks.revert(name, {})
    expect(stateOf(kit)).toBe('web:1#0 81 kept')
  })

  it('publishes the ports of its version after a rollback', async () => {
    const kit = await atSecondVersion()
    await kit.deploy(version(3))
    await kit.disks.rollBack(name, 'deploy-2', {})
    await kit.disks.revert(name, {})
    expect(stateOf(kit)).toBe('web:1#0 81 kept')
  })
})

describe('failure_action: rollback', () => {
  async function watched(): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    kit.engine.health.set('web:1', 'healthy').set('web:2', 'unhealthy')
    await kit.deploy(version(1, WATCHED))
    kit.engine.data = 'old'
    return kit
  }

  it.each([undefined, 'dependency failed'])('undoes a deploy (Compose: %s)', async (error) => {
    const kit = await watched()
    kit.engine.onCompose = (words) => {
      kit.engine.data = 'migrated'
      return words.includes('--no-start') ? undefined : error
    }
    await expect(kit.deploy(version(2, WATCHED))).rejects.toThrow('were rolled back: web: ')
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:1#0 81 old', 'running'])
  })

  it('undoes an update', async () => {
    const kit = await watched()
    kit.engine.outdated.add('web:1')
    kit.engine.health.set('web:1', 'unhealthy')
    await expect(kit.run('project.update', { name })).rejects.toThrow('its health check fails')
    expect(stateOf(kit)).toBe('web:1#0 81 old')
  })

  it('undoes a deploy that was interrupted after it had replaced the services', async () => {
    const kit = await watched()
    await failInCompose(kit, () => kit.deploy(version(2, { healthcheck: WATCHED.healthcheck })))
    await expect(kit.deploy(version(2, WATCHED))).rejects.toThrow('were rolled back')
    expect(stateOf(kit)).toBe('web:1#0 81 old')
  })

  it('does not return to the snapshot of a deploy that was interrupted long ago', async () => {
    const kit = await watched()
    kit.engine.health.set('web:3', 'healthy')
    kit.before['house.publish'] = () => Promise.reject(new Error('cut off'))
    await expect(kit.deploy(version(3, WATCHED))).rejects.toThrow('cut off')
    delete kit.before['house.publish']
    for (const snapshot of kit.vmDisks.snapshots) snapshot.time -= HOUR_MS
    kit.engine.change('web', { Health: { Status: 'unhealthy' } })
    await kit.deploy({ ...version(3, WATCHED), ports: version(1).ports })
    expect(stateOf(kit)).toBe('web:3#0 81 old')
  })

  it('undoes nothing if no service was touched, although an old one is unhealthy', async () => {
    const kit = await watched()
    kit.engine.change('web', { Health: { Status: 'unhealthy' } })
    await failInPull(kit, version(2, WATCHED))
    await kit.deploy({ ...version(1, WATCHED), ports: [] })
    expect(reasonsOf(kit)).not.toContain('rollback')
  })
})

describe('a project from a template', () => {
  const contentOf = (fill: () => Promise<void>) => ({ sizeBytes: 0, fill })

  async function erased(isIsolated: boolean) {
    const kit = await deployed(version(1))
    const [template] = await kit.disks.templates({})
    const files = new Map(kit.engine.files)
    await kit.disks.erase(name, {})
    const fill = async (): Promise<void> => {
      for (const [file, text] of files) kit.engine.files.set(file, text)
    }
    return { kit, fill, template: { ...template!, vm: { ...template!.vm, isIsolated } } }
  }

  it('has no ports and no route out until it is deployed', async () => {
    const { kit, fill, template } = await erased(true)
    expect(template.deployment).toMatchObject({ stage: 'deployed', ports: [expect.any(String)] })
    await kit.disks.createFrom(template, contentOf(fill), {})
    expect((await kit.disks.settle(name, {})).notes.join()).toContain('without a route out')
    expect(kit.lan.vms).toEqual([])
    expect((await kit.plan(version(1))).changes.join()).toContain('give this copy a route out')
    await kit.deploy(version(1))
    expect([kit.vm?.isIsolated, stateOf(kit)]).toEqual([undefined, 'web:1#0 81'])
  })

  it.each([
    [false, [expect.stringMatching(/^images daily 01:00/), expect.stringMatching(/^system daily/)]],
    [true, []],
  ])('keeps its windows unless it is a copy: %s', async (isIsolated, windows) => {
    const kit = await deployed(version(1))
    const window = { from: '01:00', to: '02:00', timeZone: 'UTC' }
    await kit.run('project.schedule', { name, part: 'images', window })
    await kit.run('project.schedule-all', { part: 'system', window })
    const context = contextOf(kit.deps)
    const deployment = await readDetails(context, await context.records.get(name, {}), {})
    const vm = { ...(await kit.disks.templates({}))[0]!.vm, isIsolated }
    await kit.disks.erase(name, {})
    await kit.disks.createFrom(
      { vm, deployment },
      contentOf(async () => {}),
      {},
    )
    expect((await kit.view()).updates?.windows ?? []).toEqual(windows)
  })

  it("takes no update from the network's window if its backup has no schedule", async () => {
    const { kit, fill, template } = await erased(false)
    const window = { from: '03:00', to: '05:00', timeZone: 'UTC' }
    await kit.run('project.schedule-all', { part: 'images', window })
    await kit.disks.createFrom(template, contentOf(fill), {})
    await kit.disks.settle(name, {})
    expect((await kit.view()).updates?.windows ?? []).toEqual([])
  })

  it('can be neither deployed nor saved while it is filled, and goes if that fails', async () => {
    const { kit, template } = await erased(false)
    const fill = async (): Promise<void> => {
      expect((await kit.plan()).lacks).toEqual(['the clone or restore of shop has not finished'])
      expect(await kit.disks.templates({})).toEqual([])
      throw new Error('the source is gone')
    }
    await expect(kit.disks.createFrom(template, contentOf(fill), {})).rejects.toThrow('is gone')
    expect(kit.vm).toBeUndefined()
    await expect(kit.view()).rejects.toThrow('there is no project shop')
  })

  it('keeps its guest for another attempt with the same content', async () => {
    const { kit, fill, template } = await erased(false)
    const resumption = { id: 'a backup', isExpectedAfter: () => true }
    const cut = contentOf(() => fill().then(() => Promise.reject(new Error('cut'))))
    await expect(kit.disks.createFrom(template, { ...cut, resumption }, {})).rejects.toThrow('cut')
    const owner = kit.vm?.belongsTo
    kit.before['vm.delete'] = () => Promise.reject(new Error('its guest was deleted'))
    await kit.disks.createFrom(template, { ...contentOf(fill), resumption }, {})
    expect(await kit.disks.templates({})).toMatchObject([
      { vm: { settings: { belongsTo: owner } } },
    ])
  })

  it('replaces what an interrupted attempt has left, but no finished project', async () => {
    const { kit, fill, template } = await erased(false)
    const create = (work: typeof fill) => kit.disks.createFrom(template, contentOf(work), {})
    kit.before['vm.delete'] = () => Promise.reject(new Error('cut off'))
    await expect(create(() => Promise.reject(new Error('killed')))).rejects.toThrow('killed')
    delete kit.before['vm.delete']
    await create(fill)
    await expect(create(fill)).rejects.toThrow('there is a project or VM shop already')
    expect(await kit.disks.templates({})).toHaveLength(1)
  })
})
