import { expect, it } from 'vitest'
import { contentOf, openBackups } from './backups-kit.ts'

it('returns a volume to a snapshot, and can undo that', async () => {
  const { workload, say, has } = await openBackups()
  workload.addVolume('data', contentOf('old'))
  await expect(say('rollback data -y')).rejects.toThrow('has no snapshot that a user took')
  await say('snapshot data good')
  workload.disks.write('data', contentOf('new'))
  expect(await say('rollback data --plan')).toContain('as in the snapshot good')
  expect(has('data', 'new')).toBe(true)
  const [, undo = ''] = /To undo that: mycelium (.*)/.exec(await say('rollback data -y')) ?? []
  expect(has('data', 'old')).toBe(true)
  await say(`${undo} -y`)
  expect(has('data', 'new')).toBe(true)
  expect(await say('snapshot')).toMatch(/data +good/)
  await say('snapshot remove data good')
  await expect(say('rollback data --to good -y')).rejects.toThrow('has no snapshot good')
})

it('isolates the clone of a VM, and leaves no snapshot behind', async () => {
  const { two, workload, say, has } = await openBackups({ nodes: ['full', 'light'] })
  workload.addGuest('vm', 'router', contentOf('router'))
  await expect(say('clone router copy', two)).rejects.toThrow('full node')
  await expect(say('clone modem copy')).rejects.toThrow('there is no project, VM or volume modem')
  expect(await say('clone router copy')).toContain('no published ports and no route out')
  expect(has('copy', 'router')).toBe(true)
  expect(workload.guests.get('copy')?.vm).toMatchObject({ isIsolated: true })
  expect(await say('snapshot list router')).toContain('There are no snapshots')
})

it('fails a rollback after which a project is not healthy', async () => {
  const { workload, run, say } = await openBackups()
  workload.addGuest('project', 'shop', contentOf('shop'))
  await say('snapshot shop good')
  workload.condition = 'unhealthy'
  expect(await run('rollback shop --to good -y')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('Not all of its services run'),
  })
})

it('names first the way back that loses nothing, and then what a rollback drops', async () => {
  const { one, workload, say } = await openBackups()
  workload.addGuest('project', 'shop', contentOf('shop'))
  await workload.disks.snapshotsAt(one.id).take('shop', { reason: 'deploy' }, {})
  expect(await say('rollback shop --plan')).toMatch(
    /^.*keep all data: mycelium rollback shop --keep-data\n.*\nAll that was written since 20/,
  )
  await say('snapshot shop good')
  expect(await say('rollback shop --to good --plan')).toMatch(/^.*clone shop NEW --from good\n/)
  workload.revertsTo = 'newer'
  expect(await say('rollback shop --keep-data --plan')).toContain('returns to the newer version')
})
