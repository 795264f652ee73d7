/** Tests the deploys that change the disk of an existing project. */
import { offersOfFormats } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import { deployed, name, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

describe('--disk', () => {
  it('grows the disk of a guest whose engine fails', async () => {
    const kit = await deployed(SHOP, { diskMebibytes: 512 })
    kit.engine.failure = 'no space left on device'
    kit.before['vm.change'] = () => (kit.engine.failure = undefined)
    await expect(kit.plan()).rejects.toThrow('no space left on device')
    const line = 'disk: grows from 512 to 1024 MiB, which restarts all services'
    expect(await kit.plan(SHOP, { diskMebibytes: 1_024 })).toMatchObject({
      lacks: [],
      changes: [line, 'unknown until its engine responds'],
    })
    expect((await kit.deploy(SHOP, { diskMebibytes: 1_024 })).changes).toEqual([line])
    expect(kit.vm?.diskMebibytes).toBe(1_024)
  })

  it('ignores a smaller size with a warning, and plans the real one', async () => {
    const kit = await deployed(SHOP, { diskMebibytes: 1_024 })
    expect(await kit.plan(SHOP, { diskMebibytes: 512 })).toMatchObject({
      settings: { diskMebibytes: 1_024 },
      warnings: ['--disk 512 is ignored: the disk has 1024 MiB, and can only grow'],
      lacks: [],
      changes: [],
    })
    await kit.deploy(SHOP, { diskMebibytes: 512 })
    expect(kit.changes).toEqual([])
  })
})

describe('--survive', () => {
  it('plans a ceiling for disk only if all machines can keep it', async () => {
    const kit = new ProjectsKit()
    const defaults = { survive: 'disk', memoryMebibytes: 1_024, memoryFloorMebibytes: 256 } as const
    const plan = () => kit.run('project.plan', { name, source: SHOP as never, defaults })
    expect((await plan()).lacksCeiling).toBe(true)
    const origin = { node: kit.self, endpoints: [], isReached: true }
    kit.offers = offersOfFormats({ 'vm-cold-ceiling': 1 }).map((one) => ({ ...one, ...origin }))
    expect((await plan()).lacksCeiling).toBeUndefined()
  })

  it.each([
    ['memory', 'disk', 'its disk', 'its memory and open connections'],
    ['memory', 'restart', 'its disk and its volumes', 'its memory and open connections, and ALL'],
    ['disk', 'restart', 'its volumes', 'ALL DATA IN ITS VOLUMES'],
    ['disk', 'memory', 'its disk', undefined],
    ['restart', 'disk', 'its volumes', undefined],
    ['restart', 'memory', 'its disk and its volumes', undefined],
  ] as const)('changes from %s to %s, and says what is lost', async (from, to, copied, lost) => {
    const kit = await deployed(SHOP, { survive: from })
    const input = { name, source: SHOP as never, wishes: { survive: to }, isConfirmed: true }
    const { changes } = await kit.run('project.plan', input)
    expect(changes).toEqual([
      `--survive: from ${from} to ${to}; all services are down while the hosts copy ${copied}`,
      ...([from, to].includes('memory') ? ['its snapshots are dropped'] : []),
      ...(lost ? [expect.stringContaining(`a host failure loses ${lost}`)] : []),
    ])
    expect(await kit.run('project.deploy', input)).toMatchObject({
      changes,
      project: { survive: to },
    })
    expect(kit.changes).toEqual(['vm.change'])
  })

  it('changes to restart only if that is confirmed', async () => {
    const kit = await deployed()
    await expect(kit.deploy(SHOP, { survive: 'restart' })).rejects.toThrow('with --yes')
    expect(kit.changes).toEqual([])
    await kit.deploy(SHOP, { survive: 'disk', backups: 0 })
    expect(kit.changes).toEqual(['vm.protect', 'vm.change'])
  })

  it.each([
    ['bytes', '1000 100 100 64000 63000', 1_730],
    ['inodes', '1000 990 990 64000 100', 1_439],
  ])('is refused if the volumes have too many %s for the disk', async (_, figures, suggested) => {
    const kit = await deployed(SHOP, { survive: 'restart', diskMebibytes: 1_024 })
    kit.engine.probeLines = [
      ...['/disk 1048576 1000 700 700 64000 63000', `/volumes 1048576 ${figures}`],
      ...['device/disk 1', 'device/volumes 2', 'MemTotal: 2 kB', 'MemAvailable: 1 kB'],
    ]
    await expect(kit.deploy(SHOP, { survive: 'disk' })).rejects.toThrow(`add --disk ${suggested},`)
    expect(kit.changes).toEqual([])
    await kit.deploy(SHOP, { survive: 'disk', diskMebibytes: suggested })
    expect(kit.changes).toEqual(['vm.change'])
  })

  it('is shown as unfinished if interrupted, and undone by a deploy without it', async () => {
    const kit = await deployed()
    kit.changeVm({ state: 'stopped', convertsTo: 'disk' })
    await expect(kit.run('project.logs', { name })).rejects.toThrow('shop stays stopped until')
    expect(await kit.view()).toMatchObject({ state: 'unfinished' })
    kit.before['vm.change'] = () => kit.changeVm({ convertsTo: undefined })
    const { changes, project } = await kit.deploy()
    expect(changes).toEqual(['undo the unfinished change of --survive'])
    expect(project).toMatchObject({ state: 'running', survive: 'memory' })
  })
})
