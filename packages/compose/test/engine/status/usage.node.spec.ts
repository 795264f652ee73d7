/** Tests what a project uses and leaves behind, against the guest's engine run natively. */
import { stat } from 'node:fs/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { conditionOf } from '../../../src/core/status/project-health.ts'
import type { ComposeService, ProjectSource } from '../../../src/core/model/project-source.ts'
import { EngineApi, EngineConnections } from '../../../src/engine/api/engine-api.ts'
import { createProjectEngine, type ProjectEngine } from '../../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { busyboxArchive, execute, filesOf, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()
const MIB = 2 ** 20
let native: NativeEngine
let engine: ProjectEngine
let api: EngineApi

const apply = (db: ComposeService, rest?: Partial<ProjectSource>): Promise<unknown> =>
  engine.apply(sourceOf({ db }, rest), { open })
const sh = (script: string): Promise<unknown> =>
  execute(engine, { service: 'db', command: ['sh', '-c', script] })

async function stopProbes(): Promise<void> {
  const query = { filters: JSON.stringify({ label: ['mycelium-usage'] }) }
  const probes = await api.json<{ Id: string }[]>('GET /containers/json', { query })
  expect(probes).toHaveLength(1)
  for (const { Id } of probes) await api.call(`POST /containers/${Id}/stop`)
}

describe.skipIf(lack)(`what a project uses${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    api = new EngineApi(new EngineConnections(native.connect), new AbortController().signal)
    const logging = { driver: 'json-file' }
    await apply({ logging }, { archives: [await busyboxArchive()] })
  }, 600_000)
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('bounds the logs of a driver that has no bound of its own', async () => {
    expect(await api.json('GET /containers/shop-db-1/json')).toMatchObject({
      HostConfig: { LogConfig: { Config: { 'max-size': '10m', 'max-file': '3' } } },
    })
  })

  it("leaves this machine's /dev/null alone, whichever user runs a command", async () => {
    const before = await stat('/dev/null')
    expect((await stat(`/proc/${native.pid}/root/dev/null`)).dev).not.toBe(before.dev)
    await execute(engine, { service: 'db', command: ['true'], user: '70' })
    expect(await native.run('sh', '-c', 'echo lost > /dev/null')).toBe('')
    expect(await stat('/dev/null')).toMatchObject({ uid: before.uid, ctimeMs: before.ctimeMs })
  })

  it('measures disk, images and memory anew for each caller', async () => {
    const [db] = await engine.services()
    const [before] = await Promise.all([engine.usage(), engine.usage()])
    await sh('head -c 20m /dev/zero > /dump')
    const after = await engine.usage()
    expect((after.disk.usedBytes - before.disk.usedBytes) / MIB).toBeCloseTo(20, -1)
    expect(after.imagesBytes).toBeGreaterThan(MIB / 2)
    expect(after.memory.usedBytes).toBeLessThan(after.memory.totalBytes)
    expect(after.containerMemoryBytes[db!.containerId]).toBeGreaterThan(0)
    expect(after.volumesDisk).toBeUndefined()
  })

  it('stays attached to its probe between measurements, and survives its end', async () => {
    const since = `${Date.now() / 1000}`
    const own = createProjectEngine(native)
    onTestFinished(() => own.close())
    for (let count = 0; count < 3; count++) await own.room()
    const query = { since, until: `${Date.now() / 1000 + 1}`, filters: '{"event":["attach"]}' }
    expect(
      String(await api.call('GET /events', { query }))
        .trim()
        .split('\n'),
    ).toHaveLength(1)
    await stopProbes()
    expect((await own.room()).disk.totalBytes).toBeGreaterThan(0)
  })

  it('flushes a full disk, and starts a service that exited meanwhile', async () => {
    const { disk } = await engine.usage()
    const resize = (bytes: number): Promise<string> =>
      native.run('mount', '-o', `remount,size=${bytes}`, '/srv')
    await stopProbes()
    // An exec writes to /tmp, which a guest has in memory.
    await native.run('mount', '-t', 'tmpfs', 'tmpfs', '/tmp')
    await resize(disk.usedBytes + 4 * MIB)
    await native.run('sh', '-c', 'cat /dev/zero > /srv/filler; :')
    const since = `${Date.now() / 1000}`
    await engine.sync()
    const exits = { since, until: `${Date.now() / 1000 + 1}`, filters: '{"event":["exec_die"]}' }
    expect(String(await api.call('GET /events', { query: exits }))).toContain('"exitCode":"0"')
    await native.run('sh', '-c', 'cat /dev/zero >> /srv/filler; killall -9 sleep; :')
    await vi.waitFor(async () => expect((await engine.services())[0]?.state).toBe('exited'), {
      timeout: 100_000,
    })
    await engine.sync()
    await resize(disk.totalBytes)
    const query = { filters: JSON.stringify({ name: ['shop-db'] }) }
    expect(await api.json('GET /containers/json', { query })).toMatchObject([{ State: 'running' }])
    await engine.start([])
    expect((await engine.services())[0]?.state).toBe('running')
  })

  it('removes the images that neither of the last two deploys names', async () => {
    const json = { Image: 'mycelium-busybox:1' }
    const { Id } = await api.json<{ Id: string }>('POST /containers/create', { json })
    for (const repo of ['app:1', 'app:2', 'base:1', 'used:1']) {
      const query = { container: Id, repo, changes: `ENV NAME=${repo}` }
      await api.call('POST /commit', { query, json: {} })
    }
    await api.call(`DELETE /containers/${Id}`)
    await api.call('POST /containers/create', { json: { Image: 'used:1' } })
    const tags = async (): Promise<string> =>
      (await api.json<{ RepoTags: string[] }[]>('GET /images/json'))
        .flatMap(({ RepoTags }) => RepoTags)
        .sort()
        .join(' ')
    const files = filesOf({ Dockerfile: 'FROM app:1 AS unused\nFROM base:1\nENV A=b' })
    await apply({ image: 'built:1', build: { context: '/srv/project' } }, { files })
    const kept = 'mycelium-tools:latest used:1'
    expect(await tags()).toBe(`app:1 app:2 base:1 built:1 mycelium-busybox:1 ${kept}`)
    await apply({ image: 'app:2' })
    expect(await tags()).toBe(`app:1 app:2 base:1 built:1 ${kept}`)
    // A deploy that fails does not count.
    await expect(apply({ image: 'app:2', command: ['nothing'] })).rejects.toThrow('cannot start')
    expect(await tags()).toContain('built:1')
    await apply({ image: 'app:2', user: '1' })
    expect(await tags()).toBe(`app:2 ${kept}`)
  })

  it("counts restarts and names their reason, but not the owner's", async () => {
    // Each start waits for its signal, because the engine misses a kill before it sees it running.
    const script = `: >> /n; count=$$(wc -l < /n); echo >> /n; [ $$count -ge 3 ] && exec sleep 1d
      until [ -e /signals/after-$$count ]; do sleep 0.1; done; tail /dev/zero`
    const volumes = [{ type: 'bind', source: '/srv', target: '/signals' }]
    const limits = { mem_limit: '16m', memswap_limit: '16m', restart: 'always' }
    await apply({ image: 'app:2', command: ['sh', '-c', script], volumes, ...limits })
    for await (const [db] of engine.watch()) {
      if (db?.state !== 'running') continue
      const count = db.restarts?.count ?? 0
      if (count === 3) break
      await native.run('touch', `/srv/after-${count}`)
    }
    const [db] = await engine.services()
    expect(db).toMatchObject({
      restarts: { count: 3, reason: 'out-of-memory', exitCode: 137 },
      memoryLimitBytes: 16 * MIB,
    })
    expect(conditionOf(db!)).toBe('restarting')
    await engine.restart([])
    expect((await engine.services()).map(conditionOf)).toEqual(['running'])
  })
})
