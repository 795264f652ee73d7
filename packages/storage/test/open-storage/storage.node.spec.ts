/** Tests `openStorage` on real stores, with kills and with QEMU's NBD client. */
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { openStore } from '@mycelium/spores'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { freePorts } from '@mycelium/test-support/member-process'
import { missingTools } from '@mycelium/test-support/system'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { openStorage, type Storage } from '../../src/index.ts'

const PATIENCE = { timeout: 120_000, interval: 50 }
const KILLS = shortOrLong(3, 20)
const BLOCK = Buffer.alloc(4096, 7)
const create = { sizeBytes: 2 ** 20 }
const missing = missingTools(['qemu-io'], 'qemu-utils')

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'storage-'))
  onTestFinished(() => rm(root, { recursive: true }))
})

const addresses = async (count: number): Promise<string[]> =>
  (await freePorts(count)).map((port) => `127.0.0.1:${port}`)

/** Runs Node on the sources, and collects the lines that it prints. */
function run(args: readonly string[]) {
  const child = spawn(process.execPath, ['--conditions=@mycelium/source', ...args], {
    cwd: join(import.meta.dirname, '..'),
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const lines: string[] = []
  createInterface(child.stdout).on('line', (line) => lines.push(line))
  const ended = once(child, 'close')
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
  }
  onTestFinished(kill)
  return { lines, ended, kill }
}

/** Opens a store and a storage for each of three members, in this process. */
async function openThree(): Promise<[Storage, Storage, Storage]> {
  const members = await addresses(3)
  const secret = randomBytes(32).toString('hex')
  const opening = members.map(async (listen, index) => {
    const directory = join(root, String(index))
    const cluster = await openStore({ directory, listen, members, secret })
    const storage = await openStorage({ directory, cluster, slowMs: 1_000 })
    onTestFinished(() => storage.close().finally(() => cluster.close()))
    return storage
  })
  return (await Promise.all(opening)) as [Storage, Storage, Storage]
}

test('a volume opens again after its files got group permissions', async () => {
  const [listen = ''] = await addresses(1)
  const secret = randomBytes(32).toString('hex')
  await using cluster = await openStore({ directory: root, listen, members: [listen], secret })
  {
    await using storage = await openStorage({ directory: root, cluster })
    await (await storage.open('web', { create })).write(0, BLOCK)
  }
  await promisify(execFile)('chmod', ['-R', 'g+rwX', join(root, 'volumes')])
  await using storage = await openStorage({ directory: root, cluster })
  expect(await (await storage.open('web')).read(0, 4096)).toEqual(BLOCK)
})

test('one member at a time has a volume, and hands it over when it closes', async () => {
  const [ann, bob, cat] = await openThree()
  await expect(ann.open('web')).rejects.toMatchObject({ code: 'ERR_STORAGE_NOT_FOUND' })
  const tooMany = ann.open('web', { create: { ...create, replicas: 4 } })
  await expect(tooMany).rejects.toMatchObject({ code: 'ERR_STORAGE_PLACEMENT' })
  const options = { create, key: randomBytes(64), ttlMs: 60_000 }
  const first = await ann.open('web', options)
  expect(await ann.engine.status('web')).toMatchObject({ copiesMin: 2, copies: { length: 3 } })
  await expect(ann.open('web', options)).rejects.toMatchObject({ code: 'ERR_STORAGE_BUSY' })
  await expect(bob.open('web')).rejects.toMatchObject({ code: 'ERR_STORAGE_KEY' })
  const impatient = bob.open('web', { ...options, wait: false })
  await expect(impatient).rejects.toMatchObject({ code: 'ERR_LEASE_HELD' })

  const [opening, abandoned] = [bob.open('web', options), cat.open('web', options)]
  const refused = expect(abandoned).rejects.toMatchObject({ code: 'ERR_STORAGE_CLOSED' })
  const degraded = new Promise((resolve) => first.addEventListener('degraded', resolve))
  await cat.close()
  await refused
  await first.write(0, BLOCK)
  expect(await degraded).toMatchObject({ detail: { members: { length: 1 } } })
  await first.close()
  const second = await opening
  expect(await second.read(0, 4096)).toEqual(BLOCK)
  // All that is flushed needs no other member for a clean close.
  await second.write(0, BLOCK, { fua: true })
  await ann.close()
  await second.close()
})

test('creates a volume on the members that respond, and closes it without them', async () => {
  const [ann, bob, cat] = await openThree()
  await bob.close()
  const volume = await ann.open('web', { create: { ...create, replicas: 2, replicasMin: 2 } })
  const waiting = new Promise((resolve) => volume.addEventListener('waiting', resolve))
  await cat.close()
  const writing = expect(volume.write(0, BLOCK)).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
  expect(await waiting).toMatchObject({ detail: { reason: 'copies' } })
  await expect(volume.close()).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
  await writing
})

test("the README's first program goes on after a kill", async () => {
  const readme = await readFile(new URL('../../README.md', import.meta.url), 'utf8')
  const [, shown = ''] = /^```ts run\n(.*?)\n```$/ms.exec(readme) ?? []
  expect(shown.split('\n').length).toBeLessThanOrEqual(15)
  const [address = ''] = await addresses(1)
  const program = shown.replace(/127[\d.:]+/, address).replaceAll("'state'", JSON.stringify(root))
  // Without its last lines, the program is certain to be running when it is killed.
  const killed = run(['--input-type=module', '-e', program.replaceAll(/^await .*close.*/gm, '')])
  await vi.waitFor(() => expect(killed.lines[0]).toMatch(/^run 1, .* nbd[+]unix:/), PATIENCE)
  await killed.kill()
  const next = run(['--input-type=module', '-e', program])
  expect(await next.ended).toEqual([0, null])
  expect(next.lines[0]).toMatch(/^run 2,/)
})

test('warns when a synchronous call waits for its own NBD server', async () => {
  const args = ['programs/blocking-member.ts', root, ...(await addresses(1))]
  const child = spawn(process.execPath, ['--conditions=@mycelium/source', ...args], {
    cwd: join(import.meta.dirname, '..'),
  })
  const ended = once(child, 'close')
  onTestFinished(async () => void (await Promise.all([child.stdin.end(), ended])))
  let said = ''
  child.stderr.on('data', (bytes: Buffer) => (said += bytes.toString()))
  await vi.waitFor(() => expect(said).toMatch(/blocked .*node:sqlite.*another process/), PATIENCE)
})

test(
  `loses no write in ${KILLS} kills of the holder, which may return with an empty directory`,
  { timeout: KILLS * 120_000 },
  async ({ skip }) => {
    if (missing) skip(missing)
    const members = await addresses(3)
    const start = (index: number) =>
      run(['programs/storage-member.ts', join(root, String(index)), members[index]!, ...members])
    const running = members.map((_, index) => start(index))
    const lastOf = (lines: readonly string[], word: string): string[] =>
      lines.findLast((line) => line.startsWith(word))?.split(' ') ?? []
    let acknowledged = 0
    for (let round = 0; round <= KILLS; round++) {
      const holder = await vi.waitFor(() => {
        for (const { lines } of running) expect(lines).toContain('votes')
        return running.findIndex(({ lines }) => lines.includes('healthy')) + 1 || expect.fail()
      }, PATIENCE)
      const { lines, kill } = running[holder - 1]!
      const [, found, uri = ''] = lastOf(lines, 'holds')
      expect(Number(found)).toBeGreaterThanOrEqual(acknowledged)

      const block = (at: number): string => `-P ${at + 1} ${(at + 1) * 64}k 64k`
      const reads = Array.from({ length: round }, (_, at) => `read ${block(at)}`)
      const commands = [...reads, `write ${block(round)}`, 'flush'].flatMap((one) => ['-c', one])
      const { stdout } = await promisify(execFile)('qemu-io', ['-f', 'raw', ...commands, uri])
      expect(stdout).not.toMatch(/fail/i)

      await kill()
      acknowledged = Number(lastOf(lines, 'wrote')[1])
      if (round % 2 === 1) await rm(join(root, String(holder - 1)), { recursive: true })
      if (round < KILLS) running[holder - 1] = start(holder - 1)
    }
  },
)
