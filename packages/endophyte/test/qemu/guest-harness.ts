/** Runs the test guest in a real QEMU, with access to its console, events and memory. */
import { type PathLike, readFileSync, readSync, writeSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import type { Duplex } from 'node:stream'
import {
  type GuestImage,
  guestKernelArguments,
  type GuestLoad,
  prepareGuestImage,
} from '@mycelium/images'
import { emulatedPlatform } from '../../src/core/probe/host-abilities.ts'
import type { QemuMachine } from '../../src/core/qemu/qemu-machine.ts'
import { openNamelessFile } from '../../src/qemu/nameless-file.ts'
import { probeQemu, type QemuProbe } from '../../src/qemu/probe.ts'
import { Qemu } from '../../src/qemu/qemu.ts'
import type { QemuEvents } from '../../src/qemu/qemu-types.ts'
import { createDirectSpawner, type QemuUser } from '../../src/qemu/spawner.ts'

export const MEMORY_BYTES = 128 * 1_048_576

/** The time limit for one wait. An emulated boot takes 2 s on an idle machine. */
const WAIT_LIMIT_MS = 60_000

export interface TestGuest extends AsyncDisposable {
  readonly qemu: Qemu
  readonly memory: FileHandle
  /** All console lines so far. */
  readonly lines: readonly string[]
  /** Waits for the next matching line, ignoring lines that were already printed. */
  line(pattern: RegExp): Promise<string>
  event<Name extends keyof QemuEvents>(name: Name): Promise<QemuEvents[Name]>
}

export interface TestGuestInit {
  readonly role?: 'run' | 'wait'
  /** @default 1 */
  readonly vcpus?: number
  readonly load?: GuestLoad
  readonly kernelPath?: string
  readonly machine?: Partial<QemuMachine>
  readonly user?: QemuUser
  /** Serves the guest's disk. If absent, the machine has no disk. */
  readonly serveDisk?: (socket: Duplex) => void
}

/** Prepares the QEMU and the guest image that all guests of a test file share. */
export async function prepareHost(): Promise<{ probe: QemuProbe; image: GuestImage }> {
  return { probe: await probeQemu(), image: await prepareGuestImage() }
}

function machineOf(
  { architecture }: QemuProbe,
  { load, serveDisk, vcpus = 1 }: TestGuestInit,
): QemuMachine {
  const platform = emulatedPlatform(architecture)
  return {
    ...platform.hardware,
    accelerator: platform.accelerator,
    memoryBytes: MEMORY_BYTES,
    vcpus,
    hasDisk: serveDisk !== undefined,
    deviceArguments: [],
    kernelArguments: guestKernelArguments(architecture, load),
  }
}

/** Creates a guest whose QEMU is not started yet. */
export async function makeGuest(
  host: {
    readonly probe: QemuProbe
    readonly image: Pick<GuestImage, 'kernelPath' | 'initrdPath'>
  },
  init: TestGuestInit = {},
): Promise<TestGuest> {
  const memory = await openNamelessFile(MEMORY_BYTES)
  const { binary } = host.probe
  const { role = 'run', ...rest } = init
  const qemu = new Qemu(
    { spawner: createDirectSpawner() },
    {
      binary,
      role,
      memoryFd: memory.fd,
      ...host.image,
      ...rest,
      machine: { ...machineOf(host.probe, init), ...init.machine },
    },
  )
  const lines: string[] = []
  qemu.addEventListener('console', ({ detail }) => {
    lines.push(detail.line)
  })
  return {
    qemu,
    memory,
    lines,
    line: (pattern) =>
      deadline(
        new Promise((resolve) => {
          const found = new AbortController()
          qemu.addEventListener(
            'console',
            ({ detail }) => {
              if (!pattern.test(detail.line)) return
              found.abort()
              resolve(detail.line)
            },
            { signal: found.signal },
          )
        }),
        () => `line ${pattern}; the last are ${lines.slice(-3).join(' | ')}`,
      ),
    event: (name) =>
      deadline(
        new Promise((resolve) => {
          qemu.addEventListener(
            name,
            ({ detail }) => {
              resolve(detail)
            },
            { once: true },
          )
        }),
        () => `event ${name}; the last lines are ${lines.slice(-3).join(' | ')}`,
      ),
    async [Symbol.asyncDispose]() {
      await qemu.stop()
      await memory.close()
    },
  }
}

async function deadline<Value>(promise: Promise<Value>, what: () => string): Promise<Value> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      reject(new Error(`no ${what()}`))
    }, WAIT_LIMIT_MS)
  })
  return await Promise.race([promise, late]).finally(() => {
    clearTimeout(timer)
  })
}

/** Copies the whole memory, as a full sync would. */
export function copyMemory(from: TestGuest, to: TestGuest): void {
  const chunk = Buffer.alloc(1_048_576)
  for (let offset = 0; offset < MEMORY_BYTES; offset += chunk.length) {
    readSync(from.memory.fd, chunk, 0, chunk.length, offset)
    writeSync(to.memory.fd, chunk, 0, chunk.length, offset)
  }
}

/** Reads a numeric field from a file in /proc. */
export function procNumber(path: PathLike, field: string): number {
  const match = new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(readFileSync(path, 'utf8'))
  return Number(match?.[1])
}
