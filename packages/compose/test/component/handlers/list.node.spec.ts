import { expect, it } from 'vitest'
import { projectLines } from '../../../src/component/project-lines.ts'
import { deployed, name, type ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

async function ps(kit: ProjectsKit): Promise<string> {
  const { projects } = await kit.run('project.list', { name, withUsage: true })
  return projects.flatMap(projectLines).join('\n')
}

it('ps shows the usage that the guest reports, or says that it is unknown', async () => {
  const kit = await deployed()
  kit.engine.probeLines = [
    ...['/disk 1048576 1000 100 100 10 9', 'device/disk 1', 'device/volumes 1'],
    ...['MemTotal: 1048576 kB', 'MemAvailable: 524288 kB'],
  ]
  const text = await ps(kit)
  expect(text).toMatch(/\n {2}db +running +\S+ +memory: 3 MiB\n/)
  expect(text).toContain('disk: 900 MiB of 1000 MiB (90 %), of which images 7 MiB; memory: 512')
  expect(text).toContain('Its disk is 90 % full')
  expect((await kit.view()).usage).toBeUndefined()
  kit.engine.probeLines = []
  expect(await ps(kit)).toContain('Its use of disk and memory is unknown: ')
})

it('ps shows restarts that only the watcher remembers, also without the engine', async () => {
  const kit = await deployed()
  await kit.component.start?.({ signal: new AbortController().signal })
  for (let count = 0; count < 3; count++) kit.engine.restartOutOfMemory('db')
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
