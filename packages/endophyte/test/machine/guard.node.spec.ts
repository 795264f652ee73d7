/** Tests the guard, the native process that kills a program when its lease expires. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { buffer, text } from 'node:stream/consumers'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { afterEach, describe, test } from 'vitest'
import { findGuard } from '../../src/machine/guard.ts'
import type { GuardedProcess, SocketPlace } from '../../src/machine/guard.ts'
import { cleanUp, createPage, stack, start, TTL_MS, TTL_MS_MAX } from './guard-kit.ts'
import { clock, isDead, sampleProcess, until, untilTime } from '../process-kit.ts'

/** The number of attempts for outcomes that a busy machine sometimes prevents. */
const ATTEMPTS_MAX = 10

afterEach(cleanUp)

describe('the guarded program', () => {
  test('has its exit code or signal passed through', async () => {
    const code = await start({ args: ['-c', 'exit 7'] })
    assert.deepEqual(await code.exited, { code: 7, signal: null, reason: 'exit' })
    const signal = await start({ args: ['-c', 'kill -USR1 $$'] })
    assert.deepEqual(await signal.exited, { code: null, signal: 'SIGUSR1', reason: 'exit' })
  })

  test('fails with a clear error if it does not exist', async () => {
    await assert.rejects(
      start({ command: '/no/such/program', stdio: ['ignore', 'ignore', 'ignore'] }),
      {
        code: 'ERR_ENDOPHYTE_GUARD_START',
        message: 'the guard could not start its program: ENOENT',
      },
    )
  })

  test('has the descriptors it was given and no other, and cannot gain privileges', async () => {
    const args = ['-c', 'ls /proc/self/fd; grep NoNewPrivs /proc/self/status; cat <&3']
    const { guard } = await start({ args, stdio: ['ignore', 'pipe', 'inherit', 'pipe'] })
    const input = guard.stdio[3]
    assert.ok(input !== null && input !== undefined && 'end' in input)
    input.end('through descriptor 3')
    const output = await text(guard.stdout as Readable)
    // Descriptor 4 is the directory that ls reads.
    assert.deepEqual(output.split('\n'), [
      ...['0', '1', '2', '3', '4'],
      'NoNewPrivs:\t1',
      'through descriptor 3',
    ])
  })

  test('runs as another user without groups', async (context) => {
    if (process.getuid?.() !== 0) context.skip('only root can become another user')
    const groups = process.getgroups?.() ?? []
    stack.push(() => process.setgroups?.(groups))
    process.setgroups?.([...groups, 12_345])
    const { guard } = await start({
      args: ['-c', 'id -u; id -g; id -G'],
      user: { uid: 65_534, gid: 65_533 },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    assert.equal(await text(guard.stdout as Readable), '65534\n65533\n65533\n')
  })

  test('keeps the one group that it is given', async (context) => {
    if (process.getuid?.() !== 0) context.skip('only root can become another user')
    const { guard } = await start({
      args: ['-c', 'id -G'],
      user: { uid: 65_534, gid: 65_533, group: 993 },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    assert.equal(await text(guard.stdout as Readable), '65533 993\n')
  })

  test('fails with a coded error if the guard executable is missing', async () => {
    assert.throws(() => findGuard('/no/such/folder'), {
      code: 'ERR_ENDOPHYTE_NO_GUARD',
      tried: [`/no/such/folder/prebuilds/linux-${process.arch}/mycelium-guard`],
    })
    await assert.rejects(start({ guardPath: '/no/such/guard' }), {
      code: 'ERR_ENDOPHYTE_GUARD_START',
    })
  })

  test('is refused if the deadline page is too small', async () => {
    await assert.rejects(start({ page: { fd: 0, buffer: new ArrayBuffer(4095) } }), RangeError)
  })
})

describe('the deadline', () => {
  test('kills the program on time', async () => {
    const reasons: string[] = []
    // The guard kills slightly before the deadline. If it gets no CPU time, the kernel kills on
    // time.
    for (let attempt = 0; attempt < ATTEMPTS_MAX && !reasons.includes('deadline'); attempt++) {
      const guarded = await start()
      const deadline = clock.now() + 300
      guarded.setDeadline(deadline)
      const { signal, reason } = await guarded.exited
      assert.equal(signal, 'SIGKILL')
      assert.ok(isDead(guarded.pid))
      assert.ok(reason === 'deadline' || clock.now() >= deadline, reason)
      reasons.push(reason)
    }
    assert.ok(reasons.includes('deadline'), reasons.join())
  })

  test('keeps the program alive if extended in time, and rearms the kernel timer', async () => {
    const guarded = await start()
    const until = clock.now() + 2_000
    let deadline = 0
    while (clock.now() < until) {
      deadline = clock.now() + TTL_MS
      guarded.setDeadline(deadline)
      await untilTime(clock.now() + 50)
    }
    assert.ok(!isDead(guarded.pid))
    const armed = guarded.armedUntil ?? 0
    assert.ok(armed > deadline - TTL_MS && armed <= deadline, `${armed} against ${deadline}`)
    guarded.setDeadline(deadline - 1_000)
    guarded.kill()
    assert.equal((await guarded.exited).reason, 'signal')
  })

  test('is awaited without polling, unless the host is too old to announce it', async () => {
    const page = createPage()
    const { guard, guardPid } = await start({ command: 'sleep', args: ['60'], page })
    const wakeUps = (): number => {
      const status = readFileSync(`/proc/${guardPid}/status`, 'latin1')
      return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1])
    }
    const before = wakeUps()
    await untilTime(clock.now() + 500)
    assert.ok(wakeUps() < before + 3)
    const IS_ANNOUNCED_WORD = 14
    Atomics.store(new BigUint64Array(page.buffer), IS_ANNOUNCED_WORD, 0n)
    guard.kill('SIGURG')
    await until(() => wakeUps() > before + 6, 'the guard polls')
  })

  test('is invalid far beyond the maximum TTL, and kills the program at once', async () => {
    const guarded = await start()
    guarded.setDeadline(clock.now() + 1e9)
    assert.equal((await guarded.exited).reason, 'bad-deadline')
  })

  test('must be a finite positive time', async () => {
    const guarded = await start()
    for (const at of [NaN, Infinity, 0, -1]) {
      assert.throws(() => guarded.setDeadline(at), RangeError)
    }
    assert.throws(() => guarded.setReleaseMessage(new Uint8Array(1025)), RangeError)
    guarded.setReleaseMessage(new Uint8Array(1024))
  })
})

describe('signals', () => {
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const) {
    test(`${signal} to the guard kills the program`, async () => {
      const guarded = await start()
      guarded.guard.kill(signal)
      assert.deepEqual(await guarded.exited, { code: null, signal: 'SIGKILL', reason: 'signal' })
      assert.equal(sampleProcess(guarded.pid).state, 'gone')
    })
  }

  test('a program whose guard was killed dies with it', async () => {
    const guarded = await start()
    guarded.guard.kill('SIGKILL')
    assert.deepEqual(await guarded.exited, { code: null, signal: 'SIGKILL', reason: 'unknown' })
    assert.ok(isDead(guarded.pid))
  })

  test('a stopped program whose guard was killed dies without being continued', async () => {
    const guarded = await start()
    process.kill(guarded.pid, 'SIGSTOP')
    await until(() => sampleProcess(guarded.pid).state === 'T', 'the program is stopped')
    guarded.guard.kill('SIGKILL')
    await until(() => isDead(guarded.pid), 'the program is dead')
  })
})

describe('with a separate host process', () => {
  interface Family {
    readonly pids: { readonly pid: number; readonly guardPid: number; readonly hostPid: number }
    readonly deadline: number
    /** The message that arrived at the lease server's socket. */
    readonly released: Promise<Buffer>
  }

  async function startHost(ttlMs: number): Promise<Family> {
    const folder = mkdtempSync(join(tmpdir(), 'mycelium-guard-'))
    const path = join(folder, 'release.sock')
    const server = createServer()
    const released = new Promise<Buffer>((resolve) => {
      server.once('connection', (socket) => resolve(buffer(socket)))
    })
    server.listen(path)
    const script = fileURLToPath(new URL('../programs/guard-host.ts', import.meta.url))
    const host = spawn(process.execPath, [...process.execArgv, script, `${ttlMs}`, path], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    stack.push(() => {
      host.kill('SIGKILL')
      server.close()
      rmSync(folder, { recursive: true })
    })
    const lines = createInterface(host.stdout)
    const [line] = (await once(lines, 'line')) as [string]
    const { pid, guardPid, deadline } = JSON.parse(line) as Family['pids'] & Family
    return { pids: { pid, guardPid, hostPid: host.pid ?? 0 }, deadline, released }
  }

  test("the host's exit kills the program, and then releases the lease", async () => {
    const { pids, released } = await startHost(TTL_MS_MAX)
    process.kill(pids.hostPid, 'SIGKILL')
    assert.equal(`${await released}`, 'release')
    assert.ok(isDead(pids.pid), 'it was dead before the message left')
    await until(() => isDead(pids.guardPid), 'the guard is gone')
  })

  const cases: readonly (readonly ('pid' | 'guardPid' | 'hostPid')[])[] = [
    ['hostPid'],
    ['guardPid'],
    ['pid'],
    ['hostPid', 'guardPid'],
    ['hostPid', 'guardPid', 'pid'],
  ]
  for (const stopped of cases) {
    test(`after SIGSTOP to ${stopped.join(' and ')}, the program is still killed`, async () => {
      const { pids, deadline } = await startHost(TTL_MS)
      for (const who of stopped) process.kill(pids[who], 'SIGSTOP')
      for (const who of stopped) {
        await until(() => sampleProcess(pids[who]).state === 'T', `${who} is stopped`)
      }
      const before = sampleProcess(pids.pid)
      await until(() => isDead(pids.pid), 'the program is dead')
      await until(() => isDead(pids.guardPid), 'the guard is dead too')
      const { state, cpuTicks } = sampleProcess(pids.pid)
      if (stopped.includes('pid') && state !== 'gone') {
        // Exiting uses some CPU time. Had it kept running, it would have used over a hundred ticks.
        assert.ok(cpuTicks - before.cpuTicks <= 2, `ran for ${cpuTicks - before.cpuTicks} ticks`)
      }
      for (const who of ['hostPid', 'guardPid'] as const) {
        if (!isDead(pids[who])) process.kill(pids[who], 'SIGCONT')
      }
      await untilTime(deadline + 100)
      assert.ok(isDead(pids.pid))
      assert.ok(sampleProcess(pids.pid).cpuTicks <= cpuTicks, 'nothing comes back to life')
    })
  }
})

describe('a lease-release notice (will)', () => {
  interface Heir {
    readonly place: SocketPlace
    /** Returns the data of the next connection. */
    readonly next: () => Promise<string>
  }

  async function createHeir(host: string): Promise<Heir> {
    const server = createServer()
    const connections = on(server, 'connection')
    stack.push(() => server.close())
    await once(server.listen(0, host), 'listening')
    const { port } = server.address() as AddressInfo
    const next = async (): Promise<string> => {
      const { value } = (await connections.next()) as { value: [Socket] }
      return await text(value[0])
    }
    return { place: { host, port }, next }
  }

  /** Creates a listener that never accepts, and whose backlog is full. */
  async function createSilentHeir(): Promise<SocketPlace> {
    const script = `
      const server = require('node:net').createServer()
      server.listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
        console.log(server.address().port)
        process.kill(process.pid, 'SIGSTOP')
      })`
    const child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
    stack.push(() => child.kill('SIGKILL'))
    const [line] = (await once(createInterface(child.stdout), 'line')) as [string]
    const place = { host: '127.0.0.1', port: Number(line) }
    for (let count = 0; count < 2; count++) {
      const socket = connect(place)
      socket.on('error', () => {}) // The socket fails when the child exits.
      await once(socket, 'connect')
    }
    return place
  }

  /** Asserts that no message has arrived. This relies on connections being accepted in order. */
  async function assertNothingCame({ place, next }: Heir): Promise<void> {
    connect(place).end('nothing came before')
    assert.equal(await next(), 'nothing came before')
  }

  async function startWith(heirs: readonly SocketPlace[]): Promise<GuardedProcess> {
    const guarded = await start()
    guarded.setReleaseMessage(Buffer.from('release'))
    guarded.setWill(Buffer.from('will'), heirs)
    return guarded
  }

  test.for(['127.0.0.1', '::1', '::ffff:127.0.0.1'])(
    'reaches a recipient at %s after the program has exited',
    async (host, context) => {
      const isThere = Object.values(networkInterfaces()).some((all) =>
        all?.some(({ address }) => host.endsWith(address)),
      )
      if (!isThere) context.skip('this machine does not have the address')
      const heir = await createHeir(host)
      const guarded = await startWith([heir.place])
      guarded.kill()
      assert.equal(await heir.next(), 'will')
      assert.ok(isDead(guarded.pid), 'it was dead before the will left')
    },
  )

  test('reaches the other recipients if one refuses or does not respond', async () => {
    const gone = createServer()
    await once(gone.listen(0, '127.0.0.1'), 'listening')
    const refusing = { host: '127.0.0.1', port: (gone.address() as AddressInfo).port }
    gone.close()
    const heirs = [await createHeir('127.0.0.1'), await createHeir('127.0.0.1')]
    const places = heirs.map(({ place }) => place)
    const guarded = await startWith([await createSilentHeir(), refusing, ...places])
    guarded.kill()
    assert.deepEqual(await Promise.all(heirs.map(({ next }) => next())), ['will', 'will'])
    // The guard does not wait long for any receiver.
    assert.equal((await guarded.exited).reason, 'signal')
  })

  test('is not sent after a deadline kill, because the lease has expired', async () => {
    const heir = await createHeir('127.0.0.1')
    const reasons: string[] = []
    for (let attempt = 0; attempt < ATTEMPTS_MAX && !reasons.includes('deadline'); attempt++) {
      const guarded = await startWith([heir.place])
      guarded.setDeadline(clock.now() + 100)
      reasons.push((await guarded.exited).reason)
    }
    assert.ok(reasons.includes('deadline'), reasons.join())
    await assertNothingCame(heir)
  })

  test('is not sent if it or the release message was cleared', async () => {
    const heir = await createHeir('127.0.0.1')
    const takeBack = [
      (guarded: GuardedProcess) => guarded.setReleaseMessage(undefined),
      (guarded: GuardedProcess) => guarded.setWill(undefined, [heir.place]),
    ]
    for (const take of takeBack) {
      const guarded = await startWith([heir.place])
      take(guarded)
      guarded.kill()
      await guarded.exited
      await assertNothingCame(heir)
    }
  })

  test('has size limits, and recipients must be IP addresses', async () => {
    const page = createPage()
    const guarded = await start({ page })
    const heir = { host: '2001:db8::ff00:42:8329', port: 0x1234 }
    const heirs = [heir, { ...heir, host: '1:2:3:4:5:6:7:8' }, { ...heir, host: '10.0.0.1' }]
    guarded.setWill(new Uint8Array(1280), [...heirs, ...new Array<SocketPlace>(13).fill(heir)])
    assert.deepEqual(
      heirs.map((_, index) => Buffer.from(page.buffer, 2432 + 20 * index, 20).toString('hex')),
      [
        '20010db8000000000000ff0000428329' + '12340000',
        '00010002000300040005000600070008' + '12340000',
        '00000000000000000000ffff0a000001' + '12340000',
      ],
    )
    const refused: Parameters<GuardedProcess['setWill']>[] = [
      [new Uint8Array(1281), []],
      [new Uint8Array(1), new Array<SocketPlace>(17).fill(heir)],
      [new Uint8Array(1), [{ host: 'localhost', port: 1 }]],
      // The guard does not support IPv6 zones.
      [new Uint8Array(1), [{ host: 'fe80::1%lo', port: 1 }]],
    ]
    for (const will of refused) assert.throws(() => guarded.setWill(...will), RangeError)
  })
})
