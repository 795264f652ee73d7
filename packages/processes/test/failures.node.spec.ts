/** Real programs through the failures of their nodes and disks. */
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { surveyOf } from '../src/component/describe.ts'
import { type ProcessReport, type StartProgram, startProgram } from '../src/index.ts'
import {
  A,
  asker,
  B,
  C,
  D,
  E,
  exchange,
  isSettled,
  PATIENCE,
  sample,
  startCluster,
} from './cluster.ts'
import { noBinaryen, program } from './program/kit/modules.ts'

/** A line that causes a snapshot. */
const LONG_LINE = 'x'.repeat(4 * 2 ** 20)

/**
 * It serves one connection at a time and counts to 9, but reads long lines faster than the sample.
 */
const COUNTER = `(loop $connections
  (drop (call $sock_accept #3 #0 #12))
  (loop $reads
    (i32.store #0 #32) (i32.store #4 #65000) (i32.store #8 #0)
    (drop (call $fd_read (i32.load #12) #0 #1 #8))
    (br_if $connections (i32.eqz (i32.load #8)))
    (br_if $reads (i32.ne (i32.load8_u offset=31 (i32.load #8)) #10))
    (i32.store8 #22 (i32.add (i32.load8_u #22) #1))
    (i32.store #0 #16) (i32.store #4 #8)
    (drop (call $fd_write (i32.load #12) #0 #1 #8))
    (br $reads)))`

async function counter() {
  const module = await program(COUNTER, '(memory 1) (data #16 "count 0\\n")')
  return { name: 'counter', module, listens: true }
}

const hasSnapshot = ({ statuses }: ProcessReport) =>
  [...statuses.values()].every((one) => one.snapshotPosition > 0)

/** Starts the first program with a flipped bit in the text `count `. */
function flippedOnce(): StartProgram {
  let runs = 0
  return (init, observer) => {
    const module = Buffer.from(init.module)
    if (runs++ === 0) module[module.indexOf('count ')]! ^= 1
    return startProgram({ ...init, module }, observer)
  }
}

beforeEach(({ skip }) => skip(noBinaryen !== undefined, noBinaryen))

describe('a process', () => {
  it('keeps a connection while each replica is lost and replaced from a snapshot', async () => {
    const cluster = await startCluster([A, B, C, D, E])
    const { definition } = await cluster.on(A).run({ ...(await counter()), nodes: [B, C, D] })
    const ask = asker(cluster.on(A).connect('counter'))
    // This is more than Raft keeps, so a new replica also needs the replicated state.
    expect(await ask(LONG_LINE.repeat(2))).toBe('count 1')
    await cluster.until('counter', hasSnapshot)
    let count = 1
    for (const node of [B, C, D]) {
      const answer = ask()
      await cluster.stop(node)
      expect(await answer).toBe(`count ${++count}`)
      cluster.giveUp(node)
      await cluster.until('counter', isSettled)
      await cluster.start(node)
      await vi.waitFor(() => expect(readdirSync(cluster.pathOf(node))).toEqual([]), PATIENCE)
      expect(await ask()).toBe(`count ${++count}`)
    }
    const report = await cluster.until('counter', ({ statuses }) => statuses.get(A)?.isLeader)
    expect(report.outvoted).toEqual([])
    const blobs = () => readdirSync(cluster.pathOf(A, definition.id, 'blobs'))
    await vi.waitFor(() => expect(blobs()).toHaveLength(2), PATIENCE)
  })

  it('goes on after all nodes stop, although one has a damaged log and damaged blobs', async () => {
    const cluster = await startCluster([A, B, C])
    const { definition } = await cluster.on(A).run(await counter())
    const connection = cluster.on(A).connect('counter')
    const ask = asker(connection)
    await ask(LONG_LINE)
    await cluster.until('counter', hasSnapshot)
    expect(await ask()).toBe('count 2')
    connection.destroy()
    await Promise.all([A, B, C].map(cluster.stop))
    for (const part of ['log', 'blobs']) {
      for (const name of readdirSync(cluster.pathOf(C, definition.id, part))) {
        if (/^(log|image|snapshot)-/.test(name))
          writeFileSync(cluster.pathOf(C, definition.id, part, name), 'damaged')
      }
    }
    for (const node of [A, B, C]) await cluster.start(node)
    await cluster.until('counter', isSettled)
    await cluster.stop(B)
    expect(await asker(cluster.on(A).connect('counter'))()).toBe('count 3')
  })

  it('avoids a node without a usable disk, and rebuilds files that are deleted', async () => {
    const cluster = await startCluster([A, B, C, D])
    writeFileSync(cluster.pathOf(B), 'not a directory')
    const { ready, statuses } = await cluster.on(A).run(await counter())
    expect(ready).toEqual([A, D, C])
    renameSync(cluster.pathOf(C), cluster.pathOf(E))
    await cluster.until(
      'counter',
      (one) => isSettled(one) && one.statuses.get(C)?.disk !== statuses.get(C)?.disk,
    )
  })

  it('is down, and does not start afresh, when two nodes have lost their disks', async () => {
    const cluster = await startCluster([A, B, C])
    const before = await cluster.on(A).run(await counter())
    await Promise.all([A, B, C].map(cluster.stop))
    for (const node of [B, C]) rmSync(cluster.pathOf(node), { recursive: true })
    for (const node of [A, B, C]) await cluster.start(node)
    const waiting = [A, B, C].map((node) => `${node}: it waits for a leader`).join()
    const after = await cluster.until('counter', ({ problems }) => problems.join() === waiting)
    expect(after).toMatchObject({ state: 'down', definition: before.definition })
    await expect(cluster.on(A).move('counter', { from: B })).rejects.toThrow('does not run')
    await expect(cluster.on(A).logs('counter', { output: () => {} })).rejects.toThrow(
      'fewer than two',
    )
  })

  it('moves a replica when it is asked to during an election', async () => {
    const cluster = await startCluster([A, B, C, D])
    await cluster.on(A).run({ ...(await counter()), nodes: [B, C, D] })
    const pairs = [
      [B, C],
      [B, D],
      [C, D],
    ] as const
    for (const [one, other] of pairs) cluster.network.disconnect(one, other)
    await cluster.until('counter', ({ problems }) => problems.length === 3)
    const reconnect = async () => {
      // The replicas answer this after they have answered the move's first request.
      expect(await cluster.on(A).list()).toMatchObject([{ state: 'down' }])
      for (const [one, other] of pairs) cluster.network.connect(one, other)
    }
    const [{ definition }] = await Promise.all([
      cluster.on(A).move('counter', { from: B }),
      reconnect(),
    ])
    expect(definition.replicas.map(({ node }) => node).sort()).toEqual([A, C, D])
  })

  it('names the remedy when an input takes more CPU time than it may', async () => {
    const cluster = await startCluster([A, B, C])
    const module = await program('(drop (call $sock_accept #3 #0 #12)) (loop $spin (br $spin))')
    await cluster.on(A).run({ name: 'spin', module, listens: true, computeMsMax: 100 })
    cluster
      .on(A)
      .connect('spin')
      .on('error', () => {})
    // A process is also down during an election.
    const report = await cluster.until(
      'spin',
      ({ state, statuses }) =>
        state === 'down' && [...statuses.values()].some((one) => one.state === 'failed'),
    )
    expect(surveyOf(report).message).toContain('mycelium process change spin --cpu-seconds')
  })

  it.each([
    ['output', true],
    ['state', false],
  ])('outvotes a flipped bit by its %s, and replaces that replica', async (subject, isBelieved) => {
    const cluster = await startCluster([A, B, C, D], {
      depsOf: (node) => ({
        policy: { mayControl: () => isBelieved },
        ...(node === B && { startProgram: flippedOnce() }),
      }),
    })
    await cluster.on(A).run(await counter())
    expect(await asker(cluster.on(A).connect('counter'))()).toBe('count 1')
    const report = await cluster.until('counter', (one) => isSettled(one) && one.ready.includes(D))
    expect(report).toMatchObject({ ready: [A, C, D], outvoted: [{ node: B, subject }] })
  })

  it('waits for a new replica when the two that are left differ', async () => {
    const depsOf = (node: string) => (node === B ? { startProgram: flippedOnce() } : {})
    const cluster = await startCluster([A, B, C, D], { depsOf })
    await cluster.on(A).run(await counter())
    await cluster.stop(C)
    const answer = asker(cluster.on(A).connect('counter'))()
    await cluster.until('counter', ({ statuses }) =>
      [A, B].every((node) => statuses.get(node)!.position >= 2),
    )
    expect(await Promise.race([answer, 'nothing'])).toBe('nothing')
    cluster.giveUp(C)
    expect(await answer).toBe('count 1')
  })

  it('has no logs to show while the two replicas that are left differ', async () => {
    const depsOf = (node: string) => (node === B ? { startProgram: flippedOnce() } : {})
    const cluster = await startCluster([A, B, C], { depsOf })
    const module = await program(
      `(i32.store #0 #16) (i32.store #4 #8) (drop (call $fd_write #1 #0 #1 #8))
      (drop (call $sock_accept #3 #0 #12))`,
      '(memory 1) (data #16 "count 0\\n")',
    )
    await cluster.on(A).run({ name: 'once', module, listens: true })
    await cluster.stop(C)
    await expect(cluster.on(A).logs('once', { output: () => {} })).rejects.toThrow('fewer than two')
  })

  it('pipes each line once while nodes fail and replicas move', async () => {
    const cluster = await startCluster([A, B, C, D, E])
    const [host, module] = [cluster.on(A), await sample('cat')]
    await host.run({ name: 'third', module, nodes: [C, D, E] })
    await host.run({
      name: 'second',
      module,
      nodes: [B, C, D],
      pipe: { to: 'third', closes: true },
    })
    await host.run({
      name: 'first',
      module,
      nodes: [B, D, E],
      pipe: { to: 'second', closes: true },
    })
    let sent = ''
    const lines = () => {
      const text = Array.from({ length: 8_000 }, (_, at) => `line ${sent.length + at}\n`).join('')
      sent += text
      return Buffer.from(text)
    }
    async function* input() {
      for (const node of [B, C, D, E]) {
        yield lines()
        await cluster.stop(node)
        yield lines()
        await cluster.start(node)
      }
      await cluster.until('second', isSettled)
      const moved = host.move('second', { from: D })
      yield lines()
      await moved
    }
    const [{ text, exit }] = await Promise.all([
      exchange(host, 'third', '', 'follow'),
      host.attach('first', { input: input(), output: () => {}, atEnd: 'close' }),
    ])
    expect(text === sent).toBe(true)
    expect(exit?.code).toBe(0)
  })
})

it('a connection stays writable after a loop has read it to its end', async () => {
  const cluster = await startCluster([A, B, C])
  const host = cluster.on(A)
  // It ends its output at once, and exits with the first byte that it then reads.
  const module = await program(`(drop (call $sock_accept #3 #0 #12))
    (drop (call $sock_shutdown (i32.load #12) #2))
    (i32.store #0 #32) (i32.store #4 #1)
    (drop (call $fd_read (i32.load #12) #0 #1 #8))
    (call $proc_exit (i32.load8_u #32))`)
  await host.run({ name: 'late', module, listens: true })
  const connection = host.connect('late').on('error', () => {}) // The program's exit ends it.
  expect(await Array.fromAsync(connection)).toEqual([])
  connection.end(Uint8Array.of(7))
  const { exit } = await cluster.until('late', ({ state }) => state === 'exited')
  expect(exit).toEqual({ code: 7 })
})
