/** Tests the HTTP API and the commands of tasks with the real WASI host, in one process. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import {
  type Component,
  defineComponent,
  type Links,
  type NodeContext,
  type StateService,
} from '@mycelium/component'
import { NAMESPACES_PREFIX, namespaceStore } from '@mycelium/component/records'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { loadWasiHost } from '@mycelium/processes/component'
import type { CommandOutcome, WasiHostLoader } from '@mycelium/tasks'
import { type TaskCaller, tasksComponentWith, type TasksOfNode } from '@mycelium/tasks/component'
import { scratch } from '@mycelium/test-support/server-process'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import * as z from 'zod'
import { noBinaryen } from '../../packages/processes/test/program/kit/modules.ts'
import { command, upperCase } from '../../packages/processes/test/task/commands.ts'
import { ECHO } from '../../packages/tasks/test/kit/wasm.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }
const PHOTOS = { kind: 'guest', name: 'photos', namespace: 'shop', belongsTo: 'first' } as const
const sha256Of = (bytes: Uint8Array | string): string =>
  createHash('sha256').update(bytes).digest('hex')

/** It has the one command of VMs that a grant uses. */
const vms = defineComponent({
  name: 'vms',
  commands: {
    'vm.show': {
      ...({ summary: 'Show a VM', authority: 'read', where: 'daemon' } as const),
      input: z.object({ name: z.literal('photos') }),
      output: z.object({ vm: z.object({ belongsTo: z.string() }) }),
    },
  },
  load: async () => () => ({ handlers: { 'vm.show': () => ({ vm: { belongsTo: 'first' } }) } }),
})

/** Three workers, whose runs a test can watch, hold back and falsify. */
class Garden {
  readonly ends = new AsyncDisposableStack()
  nodes!: readonly [TestNode, TestNode, TestNode]
  runCount = 0
  runningCount = 0
  runningMax = 0
  /** Is called with each outcome, and the number of its thread. */
  alter = async (outcome: CommandOutcome, _thread: number): Promise<CommandOutcome> => outcome
  /** The number of channels for blobs that the first node still fails to open. */
  lostChannelCount = 0
  #threadCount = 0

  static async start(taskThreads = 1): Promise<Garden> {
    const garden = new Garden()
    onTestFinished(() => garden.ends.disposeAsync())
    const components = [vms, garden.#withLosses(tasksComponentWith(garden.#loadHost))]
    const init = { components, settings: { taskThreads } }
    const network = garden.ends.use(await createTestNetwork({}, init))
    garden.nodes = [network.nodes[0]!, await network.add('light'), await network.add('light')]
    const { directory } = await garden.nodes[0].contextWith<StateService>(['state'])
    await vi.waitFor(() => expect(directory.offersOf('mycelium-tasks')).toHaveLength(3), PATIENCE)
    await garden.limit(undefined)
    await garden.nodes[0].run('task', 'grant', 'photos')
    return garden
  }

  #withLosses(component: Component): Component {
    const load: Component['load'] = async () => {
      const create = await component.load!()
      return (context, config) => {
        const { channels, fabric } = context as NodeContext & Links
        const open: Links['channels']['open'] = async (node, purpose, options) => {
          const isLost = purpose.startsWith('task-blobs/') && fabric.nodeId === this.nodes[0].id
          if (!isLost || this.lostChannelCount === 0)
            return await channels.open(node, purpose, options)
          this.lostChannelCount--
          throw new Error('the worker has lost power')
        }
        return create(Object.assign(context, { channels: { ...channels, open } }), config)
      }
    }
    return { ...component, load }
  }

  readonly #loadHost: WasiHostLoader = async () => {
    const startThread = await loadWasiHost()
    return () => {
      const [thread, number] = [startThread(), ++this.#threadCount]
      return {
        ...thread,
        run: async (init) => {
          this.runCount++
          this.runningMax = Math.max(this.runningMax, ++this.runningCount)
          const outcome = await this.alter(await thread.run(init), number)
          this.runningCount--
          return outcome
        },
      }
    }
  }

  async limit(tasks: number | undefined): Promise<void> {
    const value = { version: 1, name: 'shop', quota: { tasks }, reachesLan: false } as const
    const store = namespaceStore(await this.nodes[0].contextWith<StateService>(['state']))
    await store.update(`${NAMESPACES_PREFIX}shop`, () => ({ value }), {})
  }

  /** Serves the API on a node, for a client that has this identity. */
  async client(caller: TaskCaller | undefined, node = this.nodes[0]) {
    const { serveTaskApi } = await node.contextWith<TasksOfNode>(['tasks'])
    const { port } = this.ends.use(
      await serveTaskApi({ host: '127.0.0.1', callerAt: () => caller }),
    )
    const url = `http://127.0.0.1:${port}/v1/`
    const post = (path: string, body: Uint8Array | string = '', init: RequestInit = {}) =>
      fetch(url + path, { method: 'POST', body, ...init })
    const put = async (bytes: Uint8Array | string): Promise<string> => {
      const stored = { hash: sha256Of(bytes), sizeBytes: Buffer.byteLength(bytes) }
      expect(await (await post('blobs', bytes)).json()).toEqual(stored)
      return stored.hash
    }
    return { url, post, put, get: (hash: string) => fetch(`${url}blobs/${hash}`) }
  }
}

async function saidBy(pending: Promise<Response>): Promise<string> {
  const response = await pending
  return `${response.status} ${await response.text()}`
}

describe.skipIf(noBinaryen)(`the HTTP API ${noBinaryen ?? ''}`, () => {
  it('runs programs with standard streams or files, and modules without imports', async () => {
    const { post, put, get } = await (await Garden.start()).client(PHOTOS)
    const module = await put(await upperCase())
    expect(await saidBy(post(`run/${module}`, 'hello'))).toBe('200 HELLO')
    expect(await saidBy(post(`run/${module}`))).toBe('200 ')
    expect(await saidBy(post(`run/${module}`, 'no!'))).toMatch(/^422 {"exitCode":3,.*too loud/)
    expect(await saidBy(post(`run/${await put(ECHO)}`, 'plain'))).toBe('200 plain')
    // It takes more than a window of pieces in each direction.
    const long = randomBytes(5_000_000).toString('hex')
    expect(sha256Of(await (await post(`run/${module}`, long)).text())).toBe(
      sha256Of(long.toUpperCase()),
    )
    const headers = { accept: 'application/json' }
    const files = [{ path: 'b', hash: sha256Of('FILE'), sizeBytes: 4 }]
    const query = `arg=/in/a&arg=/out/b`
    for (const way of ['as=/in/a', `copy=${await put('file')}:/in/a`]) {
      const response = await post(`run/${module}?${query}&${way}`, 'file', { headers })
      expect(await response.json()).toMatchObject({ exitCode: 0, files })
    }
    expect(await saidBy(get(sha256Of('FILE')))).toBe('200 FILE')
  })

  it('maps inputs with a line of progress for each', async () => {
    const { post, put, get } = await (await Garden.start()).client(PHOTOS)
    const inputs = [...Array.from({ length: 99 }, (_, index) => `no. ${index}`), 'stop!']
    const hashes = await Promise.all(inputs.map(put))
    const response = await post(`map/${await put(await upperCase())}`, hashes.join('\n'))
    const lines = (await response.text())
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { done: number; index: number })
    expect(lines.map(({ done }) => done)).toEqual(inputs.map((_, index) => index + 1))
    expect(lines.toSorted((one, other) => one.index - other.index)).toMatchObject(
      inputs.map((input, index) => ({
        ...{ index, total: 100, exitCode: index < 99 ? 0 : 3 },
        output: { hash: sha256Of(index < 99 ? input.toUpperCase() : '') },
      })),
    )
    expect(await saidBy(get(sha256Of('NO. 7')))).toBe('200 NO. 7')
  })

  it('says what is wrong with a request', async () => {
    const { url, post, put } = await (await Garden.start()).client(PHOTOS)
    const [module, endless] = [await upperCase(), await command('(loop $ever (br $ever))')]
    const [run, unknown] = [`run/${await put(module)}`, sha256Of('unknown')]
    for (const [path, body, expected] of [
      ['nothing', '', /^404 .*the routes are/],
      [`run/${unknown}`, '', /^404 .*ERR_TASKS_BLOB/],
      [`map/${sha256Of(module)}`, unknown, /^404 .*ERR_TASKS_BLOB/],
      [`map/${sha256Of(module)}`, 'text', /^400 .*hashes/],
      [`map/${await put('\x7fELF')}`, sha256Of(module), /^400 .*Linux executable/],
      [`${run}?args=1`, '', /^400 .*may have only arg,/],
      [`${run}?timeout=601`, '', /^400 .*timeout: /],
      [`${run}?as=relative`, '', /^400 .*as: must begin with/],
      [`${run}?as=/tmp`, '', /^400 .*files cannot be created/],
      [`${run}?memory=513`, '', /^413 .*8208 pages of memory/],
      [`${run}?requires=gpu`, '', /^503 .*ERR_TASKS_UNPLACED/],
      [`${run}?liars=3`, '', /^503 .*takes 4 workers/],
      [`run/${await put(endless)}?timeout=1`, '', /^422 .*ERR_TASKS_TIMEOUT/],
    ] as const)
      expect(await saidBy(post(path, body)), path).toMatch(expected)
    const headers = { 'content-length': 2 ** 28 + 1, expect: '100-continue' }
    const tooLong = request(`${url}blobs`, { method: 'POST', headers })
    const [refusal] = (await once(tooLong, 'response')) as [IncomingMessage]
    expect(`${refusal.statusCode} ${await text(refusal)}`).toMatch(/^413 .*at most 268435456/)
    tooLong.destroy()
  })

  it('admits only a caller with a grant, and only to the blobs of its namespace', async () => {
    const garden = await Garden.start()
    const [node] = garden.nodes
    const hash = await (await garden.client(PHOTOS)).put('private')
    for (const [caller, why] of [
      [undefined, 'only projects, VMs and pods'],
      [{ ...PHOTOS, name: 'till' }, 'mycelium task grant till'],
      [{ ...PHOTOS, belongsTo: 'a later project' }, 'mycelium task grant photos'],
      [{ kind: 'pods', name: 'photos' }, 'mycelium task grant pods/photos'],
    ] as const) {
      const { get, post } = await garden.client(caller)
      for (const response of [get(hash), post('blobs', 'x'), post(`run/${hash}`)])
        expect(await saidBy(response)).toMatch(new RegExp(`^403 .*${why}`))
    }
    const refusal = { event: 'tasks:request', detail: { caller: 'guest till' } }
    expect(garden.nodes.flatMap(({ audit }) => audit)).toContainEqual(
      expect.objectContaining(refusal),
    )
    await node.run('task', 'grant', 'pods/batch')
    await node.run('task', 'grant', 'pods/till', '--namespace', 'shop')
    const getAs = async (name: string) =>
      saidBy((await garden.client({ kind: 'pods', name })).get(hash))
    expect(await getAs('batch')).toMatch(/^404 /)
    expect(await getAs('till')).toBe('200 private')
    expect((await node.run('task', 'grants')).stdout).toMatch(
      /photos +-\npods.batch +-\npods.till +shop/,
    )
    await expect(node.run('task', 'grant', 'pods/x', '--namespace', 'none')).rejects.toThrow(
      /no namespace/,
    )
    await expect(node.run('task', 'revoke', 'till')).rejects.toThrow(/has no grant/)
    await expect(garden.nodes[1].run('task', 'grant', 'pods/x')).rejects.toThrow(/only full nodes/)
  })

  it('ends a running task when its grant is revoked or its client leaves', async () => {
    const garden = await Garden.start()
    const { post, put } = await garden.client(PHOTOS)
    const path = `run/${await put(await command('(loop $ever (br $ever))'))}?timeout=600`
    const untilRunning = (count: number) =>
      vi.waitFor(() => expect(garden.runningCount).toBe(count), PATIENCE)
    const leaving = new AbortController()
    const [left, revoked] = [
      post(path, '', { signal: leaving.signal }).catch(String),
      saidBy(post(path)),
    ]
    await untilRunning(2)
    leaving.abort()
    await Promise.all([left, untilRunning(1)])
    await garden.nodes[0].run('task', 'revoke', 'photos')
    expect(await revoked).toMatch(/^403 /)
    await untilRunning(0)
  })

  it("keeps a namespace's tasks within its limit across nodes", async () => {
    const garden = await Garden.start(3)
    const module = await upperCase()
    const clients = await Promise.all(garden.nodes.map((node) => garden.client(PHOTOS, node)))
    const runAll = () =>
      Promise.all(
        clients.map(async ({ post, put }) => {
          const path = `run/${await put(module)}`
          const said = await Promise.all(['a', 'b', 'c', 'd'].map((one) => saidBy(post(path, one))))
          expect(said).toEqual(['200 A', '200 B', '200 C', '200 D'])
        }),
      )
    await garden.limit(2)
    // No run ends before two are under way, so a third would show.
    garden.alter = async (outcome) => {
      await vi.waitUntil(() => garden.runningMax > 1, PATIENCE)
      return outcome
    }
    await runAll()
    expect([garden.runCount, garden.runningMax]).toEqual([12, 2])
    await garden.limit(0)
    await vi.waitFor(async () => {
      expect(await saidBy(clients[0]!.post(`run/${sha256Of(module)}`))).toMatch(/^403 .*no tasks/)
    }, PATIENCE)
  })

  it('runs a task again if its worker does not deliver the output', async () => {
    const garden = await Garden.start()
    const { post, put } = await garden.client(PHOTOS)
    const path = `run/${await put(await upperCase())}`
    garden.lostChannelCount = 1
    const said = await Promise.all(['a', 'b', 'c'].map((one) => saidBy(post(path, one))))
    expect(said).toEqual(['200 A', '200 B', '200 C'])
    expect([garden.lostChannelCount, garden.runCount]).toEqual([0, 4])
  })

  it('outvotes a worker that falsifies its output', async () => {
    const garden = await Garden.start()
    const { post, put } = await garden.client(PHOTOS)
    garden.alter = async (outcome, thread) =>
      thread === 1 ? { ...outcome, stdout: Buffer.from('LIE') } : outcome
    const path = `run/${await put(await upperCase())}?verify`
    const response = await post(path, 'true', { headers: { accept: 'application/json' } })
    const node: unknown = expect.any(String)
    expect(await response.json()).toMatchObject({
      output: { hash: sha256Of('TRUE') },
      verified: { agreeing: [node, node], liars: [node] },
    })
    expect(await saidBy(post(path, 'again'))).toBe('200 AGAIN')
    expect(garden.runCount).toBe(5)
  })
})

describe.skipIf(noBinaryen)(`the command line ${noBinaryen ?? ''}`, () => {
  async function prepare() {
    const garden = await Garden.start()
    const folder = scratch(garden.ends)
    const at = (name: string): string => `${folder}/${name}`
    writeFileSync(at('upper.wasm'), await upperCase())
    mkdirSync(at('in'))
    const run = (line: string) =>
      garden.nodes[0].run('task', ...line.replaceAll('@', `${folder}/`).split(' '))
    return { garden, at, run, read: (name: string) => readFileSync(at(name), 'utf8') }
  }

  it('runs a program, and gives its files, its complaint and its failure', async () => {
    const { at, run, read } = await prepare()
    writeFileSync(at('quiet'), 'text')
    writeFileSync(at('loud'), 'text!')
    expect((await run('run @upper.wasm --input @quiet')).stdout).toBe(`${btoa('TEXT')}\n`)
    await run('run @upper.wasm --copy @quiet --result @result -- /quiet /out/made')
    expect([read('result'), read('result.files/made')]).toEqual(['', 'TEXT'])
    expect(await run('run @upper.wasm --input @loud')).toMatchObject({
      exitCode: 1,
      stderr: 'too loud\nThe program exited with 3.\n',
    })
  })

  it('maps a directory, and repeats only the inputs without a result', async () => {
    const { garden, at, run, read } = await prepare()
    for (const name of ['a', 'b', 'c!']) writeFileSync(at(`in/${name}`), name)
    const line = 'map @upper.wasm --inputs @in --results @out'
    const first = await run(line)
    expect(first.stdout).toMatch(/^1 of 3 inputs done.*: 2\. Already there: 0\. Failed: 1\.\n$/s)
    expect(first).toMatchObject({
      exitCode: 1,
      stderr: 'c!: too loud\nc!: The program exited with 3.\n',
    })
    expect(readdirSync(at('out'))).toEqual(['a', 'b'])
    writeFileSync(at('in/c!'), 'c')
    expect((await run(`${line} --verify`)).stdout).toMatch(/: 1\. Already there: 2\. Failed: 0\./)
    expect([...['a', 'b', 'c!'].map((name) => read(`out/${name}`)), garden.runCount]).toEqual([
      'A',
      'B',
      'C',
      6,
    ])
    await expect(run('map @upper.wasm --inputs @in --results @in')).rejects.toThrow(/the same/)
    await expect(run('map @in/a --inputs @in --results @new')).rejects.toThrow(/not a WebAssembly/)
  })
})
