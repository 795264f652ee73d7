/** Tests what a change leaves behind if it fails or is cut between two of its steps. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import { KeyValueUnavailableError } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { readDetails } from '../../../src/component/deploy/deployment.ts'
import { contextOf } from '../../../src/component/running.ts'
import { isInFirstDeploy } from '../../../src/component/status/troubles.ts'
import { ProjectStore } from '../../../src/component/store.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, name, ProjectsKit, useSharedState } from '../projects-kit.ts'
import { ROLLS_BACK } from '../updates/updates-kit.ts'
import { reconciled, stateOf, version } from './changes-kit.ts'

useSharedState()

const recordOf = (kit: ProjectsKit) => new ProjectStore(kit.deps).find(name, {})

/** Runs `fault` once, right before or after the first write at which `isDue` holds. */
function failAtWrite(kit: ProjectsKit, isDue: () => Promise<boolean>, fault: () => never): void {
  kit.onWrite = async () => {
    if (!(await isDue())) return
    kit.onWrite = () => undefined
    fault()
  }
}

function kill(kit: ProjectsKit): never {
  kit.killCommands()
  throw new Error('killed')
}

function loseState(): never {
  throw new KeyValueUnavailableError('no leader')
}

describe('the rollback that failure_action asks for', () => {
  /** Returns a kit whose deploy was killed when it had stored its failure. */
  async function killedBeforeRollback(): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    kit.engine.data = 'old'
    kit.engine.health.set('web:2', 'unhealthy')
    kit.engine.onCompose = () => void (kit.engine.data = 'migrated')
    const hasFailed = async () => (await recordOf(kit))?.hasFailedChange === true
    failAtWrite(kit, hasFailed, () => kill(kit))
    const { model } = sourceOf({ web: { image: 'web:2', healthcheck: {}, ...ROLLS_BACK } })
    await expect(kit.deploy({ ...version(2), model })).rejects.toThrow('killed')
    return kit
  }

  it('follows a failed deploy whose command has gone', async () => {
    const kit = await killedBeforeRollback()
    expect(await reconciled(kit, 1)).toEqual([
      expect.stringMatching(/^project\.deploy-failed: /),
      expect.stringMatching(/^snapshot\.rollback: /),
    ])
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:1#0 running 81 old', 'running'])
  })

  it('drops no data if `rollback --keep-data` comes first', async () => {
    const kit = await killedBeforeRollback()
    await kit.finish(kit.disks.revert(name, {}))
    expect(stateOf(kit)).toBe('web:1#0 running 81 migrated')
  })

  it('drops no data if the network comes back much later', async () => {
    const kit = await killedBeforeRollback()
    for (const snapshot of kit.vmDisks.snapshots) snapshot.time -= 3_600_000
    expect(await reconciled(kit)).toEqual([expect.stringMatching(/^project\.rollback-failed: /)])
    expect(stateOf(kit)).toBe('web:2#0 running 81 migrated')
  })
})

describe('a deploy that tries again after an outage', () => {
  it('can be finished by the network if it is killed when it has stored its order', async () => {
    const kit = await deployed(version(1))
    const { files } = kit.engine
    const hasPublished = async () => stateOf(kit) === 'web:2#0 running 82'
    failAtWrite(kit, hasPublished, () => {
      files.delete('order.next')
      failAtWrite(
        kit,
        async () => files.has('order.next'),
        () => kill(kit),
      )
      loseState()
    })
    await expect(kit.finish(kit.deploy(version(2)))).rejects.toThrow('killed')
    expect(await reconciled(kit)).toEqual([expect.stringMatching(/^project\.deploy: /)])
    expect(stateOf(kit)).toBe('web:2#0 running 82')
  })

  it('still names the way back from the version that its first attempt has applied', async () => {
    const kit = await deployed(version(1))
    const isApplied = async () => (await recordOf(kit))?.underway?.step === 'applied'
    kit.engine.health.set('web:2', 'unhealthy')
    failAtWrite(kit, isApplied, loseState)
    const { model } = sourceOf({ web: { image: 'web:2', healthcheck: {} } })
    const { project } = await kit.finish(kit.deploy({ ...version(2), model }))
    expect(kit.lines).toContain('the shared state did not answer in time; continuing with shop')
    expect(project.notes.at(-1)).toContain('mycelium rollback shop --keep-data')
  })
})

describe('a revert that cannot publish', () => {
  async function failedWith(error: Error): Promise<ProjectsKit> {
    const kit = await deployed(version(1))
    await kit.deploy(version(2))
    kit.before['house.publish'] = () => Promise.reject(error)
    await expect(kit.disks.revert(name, {})).rejects.toThrow(error.message)
    return kit
  }

  it('gets its ports when a gateway is back', async () => {
    const kit = await failedWith(new NotReadyError('no gateway answers'))
    delete kit.before['house.publish']
    await reconciled(kit)
    expect(stateOf(kit)).toBe('web:1#0 running 81')
  })

  it('is unfinished if a port is taken, and can be undone', async () => {
    const kit = await failedWith(new ConflictError('the port is taken'))
    expect(await reconciled(kit)).toEqual([expect.stringContaining('could not publish its ports')])
    expect((await kit.view()).state).toBe('unfinished')
    delete kit.before['house.publish']
    await kit.finish(kit.disks.revert(name, {}))
    expect([stateOf(kit), (await kit.view()).state]).toEqual(['web:2#0 running 82', 'running'])
  })
})

it('a restored project reverts to the ports of its previous version', async () => {
  const kit = await deployed(version(1))
  await kit.deploy(version(2))
  const context = contextOf(kit.deps)
  const deployment = await readDetails(context, (await recordOf(kit))!, {})
  const [[template], { files, containers }] = [await kit.disks.templates({}), kit.engine]
  const saved = structuredClone({ files, containers })
  await kit.disks.erase(name, {})
  const fill = async (): Promise<void> => void Object.assign(kit.engine, saved)
  await kit.disks.createFrom({ ...template!, deployment }, { sizeBytes: 0, fill }, {})
  await kit.disks.revert(name, {})
  expect(stateOf(kit)).toBe('web:1#0 running 81')
})

describe('a failed deploy that has touched no service', () => {
  async function withSite(kit: ProjectsKit, number: number, isPublic: boolean) {
    kit.lan.range = 'dhcp'
    const { localNames: names } = await kit.run('project.https', { name })
    const https: ProjectSource['https'] = {
      choice: { routes: ['443'], isPublic, keepsPorts: false },
      routes: [{ names, path: '', service: 'web', port: 443, isTls: true }],
      isPassedThrough: true,
    }
    return version(number, { https })
  }

  it('leaves the project deployed, although it had no undo point', async () => {
    const kit = new ProjectsKit()
    await kit.deploy(await withSite(kit, 1, false))
    kit.before['house.route'] = () => Promise.reject(new ConflictError('the name is taken'))
    await expect(kit.deploy(await withSite(kit, 1, true))).rejects.toThrow('is taken')
    expect([kit.vmDisks.snapshots, (await kit.view()).state]).toEqual([[], 'running'])
  })

  it("keeps the guest's new size, and does not open a site that it has closed", async () => {
    const kit = new ProjectsKit()
    await kit.deploy(await withSite(kit, 1, true))
    kit.engine.unknown.add('web:2')
    const failed = kit.deploy(await withSite(kit, 2, false), { cpus: 3 })
    await expect(failed).rejects.toThrow('cannot be pulled')
    const { state, vm } = await kit.view()
    expect([state, vm?.cpus, kit.lan.routes?.[0]?.isPublic]).toEqual(['running', 3, false])
  })
})

it('only the first deploy counts as that, in each of its states', async () => {
  const kit = new ProjectsKit()
  const statesOf = async (source: ProjectSource): Promise<string[]> => {
    const seen = new Set<string>()
    kit.onWrite = async () => {
      const record = await recordOf(kit)
      if (record?.underway && isInFirstDeploy(record)) seen.add(record.underway.step ?? 'begun')
    }
    await kit.deploy(source)
    return [...seen]
  }
  expect(await statesOf(version(1))).toEqual(['begun', 'ordered', 'applied'])
  expect(await statesOf(version(1))).toEqual([])
  expect(await statesOf(version(2))).toEqual([])
})
