/** Tests a deploy on a machine that is too busy for fixed timeouts. */
import { KeyValueUnavailableError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { sourceOf } from '../../engine/engine-kit.ts'
import { deployed, ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

const MINUTE_MS = 60_000

/** Starts a deploy whose guest prints one of these lines every nine minutes, and then answers. */
async function bootSlowly(lines: readonly string[]): Promise<unknown> {
  const kit = new ProjectsKit()
  const left = [...lines]
  kit.isEngineReached = false
  kit.before['vm.console'] = () => {
    const line = left.shift()
    kit.isEngineReached = line === undefined
    if (line === undefined) return
    kit.consoleLines.push(line)
    kit.clock.advance(9 * MINUTE_MS)
  }
  return (await kit.finish(kit.deploy())).project.state
}

it('waits for a boot as long as the guest prints something new', async () => {
  expect(await bootSlowly(['disks are mounted', 'engine has started', 'ready'])).toBe('running')
})

it('gives up on a guest that only repeats itself', async () => {
  const lines = [1, 2, 4, 8].map((seconds) => `dockerd starts again in ${seconds} s`)
  await expect(bootSlowly(lines)).rejects.toThrow('mycelium vm console shop')
})

it('continues after an outage of the shared state, but not forever', async () => {
  const kit = new ProjectsKit()
  let outages = 3
  kit.before['vm.create'] = () => {
    if (outages-- > 0) throw new KeyValueUnavailableError('no leader')
  }
  expect((await kit.finish(kit.deploy())).project.state).toBe('running')
  expect(kit.lines).toContain('the shared state did not answer in time; continuing with shop')
  kit.before['house.list'] = () => Promise.reject(new KeyValueUnavailableError('no leader'))
  await expect(kit.finish(kit.deploy())).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
})

it('takes its lock again after losing it', async () => {
  const kit = await deployed()
  let runs = 0
  kit.engine.onCompose = async () => {
    if (++runs === 1) await kit.loseLock()
    return undefined
  }
  const { project } = await kit.finish(kit.deploy(sourceOf({ cache: {} })))
  expect(project).toMatchObject({ state: 'running', services: [{ name: 'cache' }] })
  expect(kit.lines).toContain('the shared state did not answer in time; continuing with shop')
})
