/** Tests checks and scheduled updates in the real component, with a fake engine. */
import { NotReadyError } from '@mycelium/component'
import { GuestImageError } from '@mycelium/images'
import { describe, expect, it } from 'vitest'
import { unansweredOffer } from '../../../src/component/status/health-offers.ts'
import { projectLines } from '../../../src/component/status/project-lines.ts'
import { UpdateStore } from '../../../src/component/update-store.ts'
import { SHARE_LIMITS } from '../../../src/core/fair-share.ts'
import { DROPPED_MS_MAX } from '../../../src/core/updates/guarded-change.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, useSharedState } from '../projects-kit.ts'
import { ROLLS_BACK, UpdatesKit, windowIn } from './updates-kit.ts'

useSharedState()

const OLD = 'web:1#0 running healthy rows'
const UPDATED = 'project.update: The project shop was updated to newer images of web.'
const FAILED = 'The update of shop to newer images of web has failed: web is unhealthy.'

async function passHours(kit: UpdatesKit, hours: number): Promise<void> {
  for (let hour = 0; hour < hours; hour++) {
    kit.clock.advance(3_600_000)
    await kit.record()
  }
}

describe('the check', () => {
  it('names newer images and a newer system in ps and as advice, and changes nothing', async () => {
    const kit = await UpdatesKit.open({}, { updateChecks: true })
    kit.publish(1)
    kit.vmSystems.newest = 'second'
    await passHours(kit, 5)
    expect([kit.engine.lookups, kit.vmSystems.lookupCount]).toEqual([[], 0])
    await passHours(kit, 1)
    const what =
      'project shop can be updated: there are newer images of web, and Debian has security ' +
      'updates or other fixes for its system. To do: mycelium update shop'
    await kit.until(() => expect(kit.findings).toEqual([`advice: the ${what}`]))
    expect((await kit.view()).notes).toEqual([`The ${what}`])
    expect(JSON.stringify(await kit.record())).not.toContain('web:1')
    await passHours(kit, 3)
    expect([kit.engine.lookups, kit.vmSystems.lookupCount]).toEqual([['db:1', 'web:1'], 1])
    expect([kit.running, kit.vmSystems.present.packages]).toEqual([OLD, 'first'])
    await kit.finish(kit.run('project.update', { name, only: 'images' }))
    expect((await kit.view()).updates).toEqual({ images: [], system: true, windows: [] })
  })

  it('asks nobody if the setting is off, or outside a window', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    await kit.run('project.schedule-all', { part: 'images', window: windowIn(3) })
    await passHours(kit, 30)
    expect([kit.engine.lookups, kit.vmSystems.lookupCount, kit.running]).toEqual([[], 0, OLD])
  })

  it('is no longer shown after three days', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    kit.vmSystems.newest = 'second'
    await kit.run('project.check-updates', { name })
    expect((await kit.view()).updates).toMatchObject({ images: ['web'], system: true })
    kit.clock.unixMs = () => Date.now() + 3 * 86_400_000
    expect(await kit.view()).not.toHaveProperty('updates')
  })

  it('says whether a newer system has a security update, if the checks tell', async () => {
    const kit = await UpdatesKit.open()
    const { vmSystems } = kit
    const check = async (days: number) => {
      kit.clock.unixMs = () => Date.now() + days * 86_400_000
      return (await kit.run('project.check-updates', { name, only: 'system' })).isSecurity
    }
    vmSystems.newest = 'second'
    expect(await check(0)).toBeUndefined()
    vmSystems.present = { ...vmSystems.present, checkedAt: Date.now() }
    expect(await check(1)).toBe(false)
    expect((await kit.view()).notes.join()).toContain('fixes for its system, but none for security')
    expect(await check(9)).toBeUndefined()
    vmSystems.securityFiles = ['linux_2.deb']
    expect([await check(10), await check(11)]).toEqual([true, true])
    expect((await kit.view()).notes.join()).toContain('has security updates for its system')
  })

  it('says who has not answered', async () => {
    const kit = await UpdatesKit.open()
    kit.engine.published.set('db:1', NaN)
    kit.vmSystems.newest = new GuestImageError({
      reason: 'no route: E: used instead.',
      fix: 'fix it',
    })
    expect(await kit.run('project.check-updates', { name })).toEqual({
      ...{ images: [], system: false },
      failures: [expect.stringContaining('db:1'), 'its system: no route. To do: fix it'],
    })
    expect((await kit.view()).notes).toEqual([
      expect.stringMatching(/^The registry of db has not said/),
      'It is not known whether its system is current: no route',
    ])
  })
})

describe('a window', () => {
  it('takes a good image after a snapshot, and leaves the system alone', async () => {
    const kit = await UpdatesKit.open()
    const db = kit.engine.containers.get('db')!.Id
    kit.publish(1)
    kit.vmSystems.newest = 'second'
    expect(await kit.window()).toEqual([UPDATED])
    expect([kit.running, kit.findings]).toEqual(['web:1#1 running healthy rows', []])
    expect([kit.engine.containers.get('db')!.Id, kit.vmSystems.lookupCount]).toEqual([db, 0])
    expect(kit.vmDisks.snapshots.map(({ reason }) => reason)).toEqual(['update'])
    const { lines } = await kit.run('project.deploy-log', { name })
    expect(lines[0]).toBe('the scheduled update to newer images of web:')
    expect(projectLines(await kit.view()).join('\n')).toMatch(/updates: images daily \d\d:\d\d-/)
    expect(await kit.window()).toEqual([])
  })

  it("of the network applies unless the project's own is off", async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    await kit.run('project.schedule', { name, part: 'images', window: 'off' })
    await kit.run('project.schedule-all', { part: 'images', window: windowIn(-1) })
    await passHours(kit, 2)
    expect(kit.engine.lookups).toEqual([])
    await kit.run('project.schedule', { name, part: 'images', window: 'network' })
    await kit.until(() => expect(kit.told).toEqual([UPDATED]))
  })

  it('undoes a bad image, keeps the data, and takes only a later one', async () => {
    const kit = await UpdatesKit.open(ROLLS_BACK)
    kit.publish(1, 'bad')
    kit.engine.onCompose = () => void (kit.engine.data = 'more rows')
    expect(await kit.window()).toEqual([
      `project.update-undone: ${FAILED} It runs its former version again, with all data.`,
    ])
    expect(kit.running).toBe('web:1#0 running healthy more rows')
    await kit.until(() =>
      expect(kit.findings).toEqual([
        expect.stringMatching(/^warning: the update of shop .* has failed: web is unhealthy/),
        expect.stringContaining(
          'web (which has failed). To do: mycelium update shop --only images',
        ),
      ]),
    )
    const { lines } = await kit.run('project.deploy-log', { name })
    expect(lines).toContain('web | web says hello')
    kit.engine.published.set('db:1', 1)
    expect(await kit.window()).toEqual([UPDATED.replace('web', 'db')])
    kit.publish(2)
    expect(await kit.window()).toEqual([UPDATED])
    await kit.until(() => expect(kit.findings).toEqual([]))
  })

  it('undoes an image whose port falls silent', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    const silent = unansweredOffer(name, { silent: ['port 80'], late: [], unheld: [] })!
    const offer = { ...silent, node: kit.self, endpoints: [], isReached: true }
    Object.defineProperty(kit, 'offers', { get: () => (kit.running === OLD ? [] : [offer]) })
    expect(await kit.window()).toEqual([
      expect.stringContaining('port 80 does not answer. It runs'),
    ])
    expect(kit.running).toBe(OLD)
  })

  it('stops after a migration, and names the rollback that repairs it', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1, 'migrates')
    expect(await kit.window()).toEqual([
      `project.update-failed: ${FAILED} Its former version is back, but fails too: ` +
        'web is unhealthy.',
    ])
    expect(kit.running).toBe('web:1#0 running unhealthy migrated')
    const fix = /^critical: .* mycelium rollback shop --to update-1 \(this drops all .* since 20/
    await kit.until(() => expect(kit.findings[0]).toMatch(fix))
    kit.publish(2)
    expect(await kit.window()).toEqual([])
    expect((await kit.view()).notes.join()).toContain('its last update could not be undone')
    await kit.finish(kit.disks.rollBack(name, 'update-1', {}))
    expect(kit.running).toBe(OLD)
    await kit.until(() => expect(kit.findings.join()).not.toContain('critical'))
  })

  it('rolls the data back after a migration if failure_action permits it', async () => {
    const kit = await UpdatesKit.open(ROLLS_BACK)
    kit.publish(1, 'migrates')
    let notes = ''
    kit.vmDisks.onRollBack = async () => (notes ||= (await kit.view()).notes.join())
    expect(await kit.window()).toEqual([expect.stringMatching(/rolled back to update-1.* dropped/)])
    expect(notes).toContain('Its update to newer images of web has failed, and is being undone')
    expect(kit.running).toBe(OLD)
  })

  it('does not try a rollback again once it would drop over three hours', async () => {
    const kit = await UpdatesKit.open(ROLLS_BACK)
    kit.publish(1, 'migrates')
    kit.vmDisks.onRollBack = () => {
      kit.vmDisks.onRollBack = () => undefined
      kit.clock.unixMs = () => Date.now() + DROPPED_MS_MAX + 1
      throw new Error('the disk is away')
    }
    expect((await kit.window()).join()).toContain('more than three hours of data')
    expect(kit.engine.data).toBe('migrated')
  })

  it('drops no data only because the engine cannot be reached', async () => {
    const kit = await UpdatesKit.open(ROLLS_BACK)
    kit.vmSystems.newest = 'second'
    kit.vmSystems.onBoot = () => {
      kit.isEngineReached = false
      kit.engine.disconnect()
    }
    expect(await kit.window('system')).toEqual([expect.stringMatching(/is back, but fails too/)])
    expect(kit.vmDisks.snapshots).toHaveLength(1)
  })

  it('stops and asks if a new image leaves the engine silent', async () => {
    const kit = await UpdatesKit.open(ROLLS_BACK)
    kit.publish(1)
    await kit.run('project.schedule', { name, part: 'images', window: windowIn(-1) })
    await kit.until(async () => expect((await kit.record()).guarded?.step).toBe('judge'))
    kit.isEngineReached = false
    kit.engine.disconnect()
    await kit.until(() => expect(kit.told.join()).toContain('could not be brought back'))
    expect(kit.vmDisks.snapshots).toHaveLength(1)
  })

  it('leaves the image of a stopped service alone', async () => {
    const kit = await UpdatesKit.open()
    await kit.finish(kit.run('project.stop', { name, services: ['web'] }))
    kit.publish(1)
    expect(await kit.window()).toEqual([])
  })

  it('does not start without a snapshot, and does not reject the image', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    kit.vmDisks.failure = new NotReadyError('the disk is full')
    expect(await kit.window()).toEqual([expect.stringMatching(/has not started.*the disk is full/)])
    expect([kit.running, (await kit.record()).updates?.rejected]).toEqual([OLD, undefined])
  })

  it('leaves a project alone that is not well, or whose label excludes it', async () => {
    const labels = { 'com.centurylinklabs.watchtower.enable': 'false' }
    const kit = await UpdatesKit.open({ labels })
    kit.publish(1)
    kit.engine.change('db', { Status: 'exited', ExitCode: 1 })
    expect([await kit.window(), kit.engine.lookups]).toEqual([[], []])
    expect((await kit.view()).notes.join()).toContain('was not used: db has exited with code 1')
    kit.engine.change('db', { Status: 'running' })
    expect([await kit.window(), kit.running]).toEqual([[], OLD])
    expect((await kit.view()).notes.join()).toContain('web (which a label excludes)')
  })

  it("waits when the network has used its share of Docker Hub's limit", async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    const store = new UpdateStore(kit.deps)
    const hubRequests = [{ at: Date.now(), count: SHARE_LIMITS.hubRequests.totalMax - 3 }]
    await store.change(() => ({ hubRequests }), {})
    expect(await kit.window()).toEqual([UPDATED])
    expect([await kit.window(), kit.engine.lookups]).toEqual([[], ['db:1', 'web:1']])
    expect((await kit.view()).notes.join()).toContain(
      'was not used: the network has used its share',
    )
  })

  it("needs no share of Docker Hub's limit for images of other registries", async () => {
    const kit = await UpdatesKit.open()
    await kit.finish(kit.deploy(sourceOf({ web: { image: 'registry.example/web:1' } })))
    const hubRequests = [{ at: Date.now(), count: SHARE_LIMITS.hubRequests.totalMax }]
    await new UpdateStore(kit.deps).change(() => ({ hubRequests }), {})
    await kit.window()
    expect(kit.engine.lookups).toEqual(['registry.example/web:1'])
  })

  it('that has closed unused is a finding', async () => {
    const kit = await UpdatesKit.open()
    await kit.run('project.schedule', { name, part: 'images', window: windowIn(3) })
    expect(kit.findings).toEqual([])
    kit.clock.unixMs = () => Date.now() + 6 * 3_600_000
    const finding = /^advice: the last window of the project shop was not used for its images/
    await kit.until(() => expect(kit.findings).toEqual([expect.stringMatching(finding)]))
  })

  it("names the services that Watchtower's opt-in mode would leave alone", async () => {
    const kit = await UpdatesKit.open()
    const wanted = { part: 'images', window: windowIn(3) } as const
    expect(await kit.run('project.schedule-all', wanted)).not.toHaveProperty('unmarked')
    const labels = { 'com.centurylinklabs.watchtower.enable': 'true' }
    Object.assign(kit.engine.containers.get('web')!.Config.Labels, labels)
    const named = { unmarked: [{ project: name, services: ['db'] }] }
    expect(await kit.run('project.schedule-all', wanted)).toMatchObject(named)
    expect(await kit.run('project.schedule', { name, ...wanted })).toMatchObject(named)
  })

  it('for the system waits for a boot that starts its services late', async () => {
    const kit = await UpdatesKit.open()
    kit.vmSystems.newest = 'second'
    let upAt = Infinity
    kit.vmSystems.onBoot = () => {
      kit.engine.change('web', { Status: 'exited', ExitCode: 143 })
      kit.consoleLines.push('guest: project is up', 'guest: engine is ready')
      upAt = kit.clock.now() + 300_000
    }
    kit.before['vm.console'] = () => {
      if (kit.clock.now() < upAt) return
      kit.engine.change('web', { Status: 'running' })
      kit.consoleLines.push('guest: project is up')
    }
    expect(await kit.window('system')).toEqual([expect.stringContaining('was updated to a newer')])
  })

  it('for the system boots a good one, and returns from a bad one', async () => {
    const kit = await UpdatesKit.open()
    const { vmSystems } = kit
    kit.publish(1)
    vmSystems.newest = 'bad'
    vmSystems.onBoot = () => {
      kit.isEngineReached = vmSystems.present.packages !== 'bad'
      kit.engine.disconnect()
    }
    expect(await kit.window('system')).toEqual([
      expect.stringMatching(/a newer system has failed: its engine does not answer. It runs its/),
    ])
    expect([await kit.window('system'), vmSystems.present.packages]).toEqual([[], 'first'])
    vmSystems.newest = 'good'
    await kit.run('project.check-updates', { name, only: 'system' })
    expect(await kit.window('system')).toEqual([
      expect.stringContaining('updated to a newer system'),
    ])
    expect([vmSystems.present.packages, kit.running]).toEqual(['good', OLD])
  })
})

describe("a person's rollback", () => {
  it('of an update is not undone by the next window', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    await kit.window()
    await kit.finish(kit.disks.revert(name, {}))
    expect([await kit.window(), kit.running]).toEqual([[], OLD])
  })

  it('of an update by hand is not undone by the next window', async () => {
    const kit = await UpdatesKit.open()
    await kit.run('project.schedule', { name, part: 'images', window: windowIn(3) })
    kit.publish(1)
    kit.engine.outdated.add('web:1')
    await kit.finish(kit.run('project.update', { name, only: 'images' }))
    await kit.finish(kit.disks.revert(name, {}))
    expect([await kit.window(), kit.running]).toEqual([[], OLD])
  })

  it('brings the former system back while a new one cannot boot', async () => {
    const kit = await UpdatesKit.open()
    const { vmSystems } = kit
    vmSystems.newest = 'bad'
    vmSystems.onBoot = () => {
      kit.isEngineReached = vmSystems.present.packages !== 'bad'
      kit.engine.disconnect()
    }
    await kit.run('project.schedule', { name, part: 'system', window: windowIn(-1) })
    await kit.until(async () => expect((await kit.record()).guarded?.step).toBe('judge'))
    await kit.finish(kit.disks.rollBack(name, 'update-1', {}))
    expect([vmSystems.present.packages, kit.running]).toEqual(['first', OLD])
  })

  it('ends an update that is being judged', async () => {
    const kit = await UpdatesKit.open()
    kit.publish(1)
    const unheld = unansweredOffer(name, { silent: [], late: [], unheld: ['port 80'] })!
    const offer = { ...unheld, node: kit.self, endpoints: [], isReached: true }
    Object.defineProperty(kit, 'offers', { get: () => (kit.running === OLD ? [] : [offer]) })
    await kit.run('project.schedule', { name, part: 'images', window: windowIn(-1) })
    await kit.until(async () => expect((await kit.record()).guarded?.step).toBe('judge'))
    await kit.finish(kit.disks.revert(name, {}))
    expect(kit.told).toEqual([
      expect.stringContaining('was ended by another change'),
      expect.stringContaining('rolled back to its previous version'),
    ])
    expect([await kit.window(), kit.running]).toEqual([[], OLD])
  })
})

it.each([
  [{ from: '03:00', to: '03:00', timeZone: 'UTC' }, 'must differ'],
  [{ from: '03:00', to: '04:00', timeZone: 'Mars' }, 'time zone is unknown'],
])('refuses the window %j', async (window, why) => {
  const kit = await UpdatesKit.open()
  await expect(kit.run('project.schedule', { name, part: 'images', window })).rejects.toThrow(why)
})
