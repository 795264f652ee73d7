/** Tests engine processes that are killed and frozen while fio and QEMU use their volume. */
import { type ChildProcess, execFile, fork, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, watch } from 'node:fs'
import { promisify } from 'node:util'
import type { NodeId } from '@mycelium/interface'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { missingTools } from '@mycelium/test-support/system'
import { A, B, C, ID, MIB, Network } from './storage-kit.ts'

const ALL = 'in-sync in-sync in-sync'
const D = 'd' as NodeId
/** The lease TTL of an owner that will be killed. It is still long enough for a busy machine. */
const SHORT_TTL_MS = 5_000
const missing =
  missingTools(['fio'], 'fio') ??
  missingTools(['qemu-io'], 'qemu-utils') ??
  (spawnSync('fio', ['--enghelp=nbd']).status === 0 ? undefined : 'this fio cannot do NBD')

let network: Network
const nodes = new Map<NodeId, ChildProcess>()
const tools: ChildProcess[] = []

async function start(node: NodeId, dataPath = 'auto'): Promise<void> {
  const program = new URL('programs/storage-node.ts', import.meta.url)
  const child = fork(program, [network.root, network.socketPath, node, ID, dataPath], {
    execArgv: ['--conditions=@mycelium/source'],
  })
  nodes.set(node, child)
  await once(child, 'message')
}

async function kill(child: ChildProcess | undefined): Promise<void> {
  if (child?.kill('SIGKILL')) await once(child, 'exit')
}

async function attach(node: NodeId, ttlMs = 60_000): Promise<{ uri: string; blockdev: object }> {
  nodes.get(node)!.send(ttlMs)
  const [reply] = (await once(nodes.get(node)!, 'message')) as [{ uri: string; blockdev: object }]
  return reply
}

/** @returns `ok`, or what went wrong */
function run(program: string, args: string[]): Promise<string> {
  const running = promisify(execFile)(program, args, { cwd: network.root })
  tools.push(running.child)
  return running.then(() => 'ok', String)
}

/**
 * Runs fio. Each block holds its offset and the round, so that a stale block fails verification.
 */
const fio = (uri: string, round: number, ...more: string[]): Promise<string> =>
  run('fio', [
    ...'--name=job --thread --ioengine=nbd --rw=randwrite --bs=16k --iodepth=16'.split(' '),
    ...'--size=8m --fsync=64 --end_fsync=1 --verify=pattern --verify_fatal=1'.split(' '),
    `--verify_pattern=%o"round${round}"`,
    `--uri=${uri}`,
    ...more,
  ])

async function written(node: NodeId): Promise<void> {
  const watcher = watch(network.fileOf(node))
  await once(watcher, 'change')
  watcher.close()
}

async function expectEqualCopies(): Promise<void> {
  await network.until(ALL)
  const hashes = [A, B, C].map((node) => hash('sha256', readFileSync(network.fileOf(node))))
  expect(new Set(hashes).size).toBe(1)
}

describe.skipIf(missing !== undefined)(`three processes${missing ? ` (${missing})` : ''}`, () => {
  beforeEach(async () => {
    network = await Network.of([D])
    await Promise.all([A, B, C].map((node) => start(node)))
    await network.engine(D).create(ID, { sizeBytes: 16 * MIB }, [A, B, C])
  })
  afterEach(async () => {
    await Promise.all([...nodes.values(), ...tools.splice(0)].map(kill))
    await network[Symbol.asyncDispose]()
  })

  const dataPaths = [
    ['auto', 'typescript'],
    ['typescript', 'auto'],
  ]
  test.for(shortOrLong(dataPaths.slice(0, 1), dataPaths))(
    'fio sees no error while replicas are killed and frozen: owner %s, one restarted as %s',
    async ([owner, returning]) => {
      await start('e' as NodeId, owner)
      const { uri } = await attach('e' as NodeId)
      let isOver = false
      const faults = async (): Promise<void> => {
        await written(A)
        await kill(nodes.get(A))
        await network.until(/^stale/)
        await start(A, returning)
        await written(A) // it is catching up, from B
        nodes.get(B)!.kill('SIGSTOP')
        await network.until(/^\S+ stale/)
        nodes.get(B)!.kill('SIGCONT')
        await network.until(ALL)
        await written(C)
        await Promise.all([A, B, C].map((node) => kill(nodes.get(node))))
        await Promise.all([A, B, C].map((node) => start(node, node === A ? returning : 'auto')))
        isOver = true
      }
      const work = async (): Promise<void> => {
        for (let round = 0; !isOver; round++) expect(await fio(uri, round)).toBe('ok')
      }
      await Promise.all([faults(), work()])
      await expectEqualCopies()
    },
  )

  // In CI, volume-drill.e2e freezes an owner.
  test.skipIf(ONLY_LONG)(
    `an owner frozen past its lease corrupts nothing${ONLY_LONG}`,
    async () => {
      const old = await attach(A, SHORT_TTL_MS)
      expect(await fio(old.uri, 1)).toBe('ok')
      await network.until(ALL)
      const cut = fio(old.uri, 2, '--offset=8m', '--loops=100000')
      await written(B)
      nodes.get(A)!.kill('SIGSTOP')
      const { uri } = await attach(B)
      expect(await fio(uri, 1, '--verify_only')).toBe('ok')
      expect(await fio(uri, 3, '--offset=8m')).toBe('ok')
      nodes.get(A)!.kill('SIGCONT')
      expect(await cut).not.toBe('ok')
      await expectEqualCopies()
      expect(await fio(uri, 3, '--offset=8m', '--verify_only')).toBe('ok')
      expect(await fio(uri, 2, '--offset=8m', '--verify_only')).toMatch(/bad pattern/)
    },
  )

  test('QEMU survives a crash of the owner and keeps its unflushed writes', async () => {
    const { blockdev } = await attach(A, SHORT_TTL_MS)
    const commands = ['write', 'read'].flatMap((verb) =>
      Array.from({ length: 255 }, (_, at) => [
        '-c',
        `${verb} -q -P ${at + 1} ${at * 64}k 64k`,
      ]).flat(),
    )
    const ended = run('qemu-io', [
      '-t',
      'writeback',
      ...commands,
      `json:${JSON.stringify(blockdev)}`,
    ])
    await written(A)
    await kill(nodes.get(A))
    await start(A)
    await attach(A)
    expect(await ended).toBe('ok')
    await expectEqualCopies()
  })
})
