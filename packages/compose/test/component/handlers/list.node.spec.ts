import { expect, it } from 'vitest'
import { projectLines } from '../../../src/component/status/project-lines.ts'
import { QUIET_MS } from '../../../src/core/status/restarts.ts'
import { deployed, name, type ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

async function ps(kit: ProjectsKit): Promise<string> {
  const { projects } = await kit.run('project.list', { name, withUsage: true })
  return projects.flatMap(projectLines).join('\n')
}

it('ps shows the usage that the guest reports, or says that it is unknown', async () => {
  const kit = await deployed()
  kit.engine.probeLines = [
    ...['/disk 1048576 1000 100 100 100 90', 'device/disk 1', 'device/volumes 1'],
    ...['MemTotal: 1048576 kB', 'MemAvailable: 524288 kB'],
  ]
  const text = await ps(kit)
  expect(text).toMatch(/\n {2}db +running +\S+ +memory: 3 MiB\n/)
  expect(text).toContain('disk: 900 MiB of 1000 MiB (90 %), of which images 7 MiB; memory: 512')
  expect(text).toContain('Its disk is 90 % full')
  expect(text).toContain('\n  hosts: 690 MiB used, 2253 MiB reserved on ann\n')
  expect(text).toContain('\n  last day: 1 GiB to standbys, 5 s of CPU time\n')
  expect((await kit.view()).vm?.hostMemory).toBeUndefined()
  expect((await kit.view()).usage).toBeUndefined()
  expect(text).toContain('shop is running')
  for (const full of ['1000 31 31 100 90', '1000 100 100 100 0']) {
    kit.engine.probeLines[0] = `/disk 1048576 ${full}`
    expect(await ps(kit)).toMatch(/^shop is degraded[^]*Its disk .*--disk/)
  }
  kit.engine.probeLines = []
  expect(await ps(kit)).toContain('Its use of disk and memory is unknown: ')
})

it('ps shows restarts that only the watcher remembers, also without the engine', async () => {
  const kit = await deployed()
  await kit.component.start?.({ signal: new AbortController().signal })
  for (let count = 0; count < 3; count++) kit.engine.crash('db', { isOutOfMemory: true })
  const offers = (): unknown => kit.component.offers?.()[1]?.details?.['restarts']
  await kit.until(() => expect(offers()).toEqual(['db 3 3 out-of-memory 137']))
  kit.offers = (kit.component.offers?.() ?? []).map((one) => ({
    ...one,
    ...{ node: kit.self, endpoints: [], isReached: true },
  }))
  kit.engine.events.length = 0
  const told = /^shop is degraded[^]*restarted 3 times in 10 min, last: out of memory[^]*--memory/
  expect(await ps(kit)).toMatch(told)
  kit.isEngineReached = false
  expect(await ps(kit)).toMatch(told)
})

it('a project is degraded after one crash, and a deploy waits for it to stay quiet', async () => {
  const kit = await deployed()
  kit.engine.crash('db')
  expect(await ps(kit)).toMatch(
    /^shop is degraded[^]*restarted once in 10 min, last: exit code 137/,
  )
  const done = kit.deploy()
  await kit.untilSaid('waiting for db to run for 60 s without another crash')
  kit.engine.change('db', { FinishedAt: new Date(Date.now() - 2 * QUIET_MS).toISOString() })
  expect((await kit.finish(done)).project.state).toBe('running')
  expect(await ps(kit)).toMatch(/^shop is running[^]*restarted once/)
})

it('a deploy does not wait for a service that keeps crashing', async () => {
  const kit = await deployed()
  for (let count = 0; count < 3; count++) kit.engine.crash('db')
  expect((await kit.deploy()).project.state).toBe('degraded')
})
