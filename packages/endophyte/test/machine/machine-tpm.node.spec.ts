/** Tests a machine's TPM with the real QEMU and swtpm. The test acts as the guest's driver. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareFirmware } from '@mycelium/images'
import { findProgram } from '@mycelium/interface/system'
import { createNbdServer } from '@mycelium/nbd'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { GuestDisk } from '../../src/disk/guest-disk.ts'
import {
  createGuardedMachine,
  createUnreplicatedMachine,
} from '../../src/machine/guarded-machine.ts'
import { probeQemu, whyNoTpm } from '../../src/index.ts'
import type { Machine } from '../../src/machine/machine.ts'
import { Swtpm } from '../../src/machine/swtpm.ts'
import { NamelessSocket } from '../../src/qemu/nameless-socket.ts'
import { MEBIBYTE } from '../guest-hosts.ts'
import { TpmClient } from './tpm-client.ts'

const NOT_TRIED = NOT_X86 || (findProgram('swtpm') ? '' : ' (skipped: swtpm is not installed)')
const PATIENCE = { timeout: 60_000 }
const USER = { failed: () => false, broken: () => {} }
const COMMIT = { isHeld: false, releasedEpoch: 0, waitForDisk: () => {} }

async function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'machine-tpm-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  chmodSync(folder, 0o777) // QEMU runs as another user
  const [qemu, guest] = [await probeQemu(), await prepareFirmware('uefi')]
  const tpmKey = randomBytes(32)
  const socket = (name: string): string => join(folder, `${name}.socket`)
  const initOf = (name: string) =>
    ({
      ...{ qemu, guest, tpmKey, kernelArguments: '', memoryBytes: 64 * MEBIBYTE },
      ...({ accelerator: 'tcg', firmware: 'uefi' } as const),
      deviceArguments: ['-qtest', `unix:${socket(name)},server=on,wait=off`, '-qtest-log', 'none'],
    }) as const
  const diskOf = (name: string) => ({ folder: join(folder, name), sizeBytes: 4 * MEBIBYTE })
  const start = async (machine: Machine, name: string): Promise<TpmClient> => {
    await machine.disk?.open()
    await machine.disk?.make()
    await machine.start()
    machine.disk?.use(1n, COMMIT, USER)
    return new TpmClient(socket(name))
  }
  const create = (name: string, role: 'run' | 'wait' | 'try', more = {}): Machine =>
    createGuardedMachine({ ...initOf(name), disk: diskOf(name), ...more }, role)
  return { initOf, diskOf, start, create }
}

async function countToOne(tpm: TpmClient): Promise<void> {
  await tpm.startUp()
  await tpm.defineCounter()
  await tpm.increment()
}

/** Returns the one swtpm among the children of this process's guards. */
function findSwtpm(): number {
  const childrenOf = (pid: number | string): string[] =>
    readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
  const found = childrenOf(process.pid)
    .flatMap(childrenOf)
    .filter((pid) => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'swtpm\n')
  expect(found).toHaveLength(1)
  return Number(found[0])
}

describe.skipIf(NOT_TRIED)(`the TPM of a machine${NOT_TRIED}`, { timeout: 120_000 }, () => {
  it('is found by the probe', async () => {
    expect(await whyNoTpm()).toBeUndefined()
  })

  it('says why swtpm has ended, without the line that reads as if it had been wiped', async () => {
    const failure = Promise.withResolvers<string>()
    await using tpm = new Swtpm()
    await tpm.start({ failed: failure.resolve })
    tpm.control.write(Uint8Array.of(0, 0, 0, 2, 0, 0, 0, 0)) // CMD_INIT
    await once(tpm.control, 'data')
    process.kill(findSwtpm(), 'SIGKILL')
    expect(await failure.promise).toMatch(/^swtpm has ended with [\w ]+\.$/)
  })

  it('goes on from a checkpoint, and boots from the disk that it has written then', async () => {
    const { start, create } = await prepare()
    await using first = create('first', 'run')
    await countToOne(await start(first, 'first'))
    const [head, state] = [await first.saveHead(), await first.stopAndSaveState().state]
    first.deviceMemory?.capture()
    for (const role of ['try', 'wait'] as const) {
      await using other = create('second', role)
      const tpm = await start(other, 'second')
      await other.load(head, state, first.deviceMemory?.pack())
      // A TPM that had lost its volatile state would demand a startup.
      await tpm.increment()
      expect(await tpm.count()).toBe(2)
    }
    {
      await using wrong = create('second', 'run', { tpmKey: randomBytes(32) })
      await expect(wrong.start()).rejects.toThrow('has another key')
    }
    await using again = create('second', 'run')
    const tpm = await start(again, 'second')
    await tpm.startUp()
    expect(await tpm.count()).toBe(2)
  })

  it('answers only when its disk has flushed, also after an error of that disk', async () => {
    const { initOf, diskOf, start } = await prepare()
    const disk = new GuestDisk(diskOf('disk'))
    await disk.open()
    await disk.make()
    disk.use(1n, COMMIT, USER)
    const flushes: PromiseWithResolvers<void>[] = []
    const server = createNbdServer({ exports: [{ name: 'disk', volume: disk.volume }] })
    await using parts = new AsyncDisposableStack()
    parts.defer(() => server.stop().then(() => disk.close()))
    const { fd: socketFd } = parts.use(new NamelessSocket((client) => server.accept(client)))
    const exported = { socketFd, exportName: 'disk' }
    const machine = parts.use(createUnreplicatedMachine(initOf('only'), exported, 0))
    const tpm = await start(machine, 'only')
    await countToOne(tpm)
    disk.volume.flush = () => flushes[flushes.push(Promise.withResolvers()) - 1]!.promise
    let isAnswered = false
    const increment = tpm.increment().then(() => (isAnswered = true))
    await vi.waitUntil(() => flushes.length === 1, PATIENCE)
    flushes[0]!.reject(new Error('the disk is full'))
    await vi.waitUntil(() => flushes.length === 2, PATIENCE)
    expect(isAnswered).toBe(false)
    flushes[1]!.resolve()
    await increment
  })

  it('ends its machine rather than answer without a durable state', async () => {
    const { start, create } = await prepare()
    await using machine = create('only', 'run')
    const tpm = await start(machine, 'only')
    await countToOne(tpm)
    machine.disk!.volume.flush = () => Promise.reject(new Error('the disk is full'))
    const exited = Promise.withResolvers<string>()
    machine.addEventListener('exited', ({ detail }) => exited.resolve(detail.reason))
    await expect(tpm.increment()).rejects.toThrow()
    expect(await exited.promise).toBe("the TPM's state was not stored: the disk is full")
  })

  it.for(['QEMU', 'swtpm'])('runs unprivileged, and both end if %s is killed', async (victim) => {
    const { start, create } = await prepare()
    await using machine = create('only', 'run')
    await start(machine, 'only')
    const pids = [machine.pid, findSwtpm()] as const
    expect(statSync(`/proc/${pids[1]}`).uid).toBe(process.getuid?.() || 65_534)
    process.kill(pids[victim === 'QEMU' ? 0 : 1], 'SIGKILL')
    await vi.waitUntil(() => !pids.some((pid) => existsSync(`/proc/${pid}`)), PATIENCE)
  })
})
