/** Boots an image under emulation, as any user of QEMU would. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { Duplex } from 'node:stream'
import { hostArchitecture } from '../src/architecture.ts'
import {
  type BootImage,
  type GuestArchitecture,
  type GuestRestart,
  guestSettingArguments,
} from '../src/index.ts'

/** Bound on one wait: a guest boots in 3 s on an idle machine. */
const PATIENCE_MS = 60_000

const MACHINES = {
  x86_64: ['-machine', 'q35', '-cpu', 'max', '-vga', 'none'],
  aarch64: ['-machine', 'virt', '-cpu', 'max,pauth-impdef=on'],
}

/** Addresses of QEMU's user network. */
const NETWORK = {
  network: { address: '10.0.2.15/24', gateway: '10.0.2.2' },
  nameServer: '10.0.2.3',
}

export interface BootedGuest extends AsyncDisposable {
  /** What it printed so far. */
  readonly lines: readonly string[]
  /** The first line that fits, now or later. */
  line(pattern: RegExp, patienceMs?: number): Promise<string>
  /** Local port that leads to the guest's. */
  port(): Promise<number>
  pressPowerButton(): void
  readonly exited: Promise<unknown>
}

export interface BootInit {
  readonly guestPort?: number
  /** In MiB. */
  readonly memory?: number
  readonly restart?: GuestRestart
  readonly architecture?: GuestArchitecture
  /** Further ones, as QEMU's `-drive` takes them. */
  readonly drives?: readonly string[]
}

function spawnQemu(
  image: BootImage,
  {
    guestPort,
    memory = 256,
    restart = 'no',
    drives = [],
    architecture = hostArchitecture(),
  }: BootInit,
): ChildProcess {
  const settings = guestSettingArguments({ name: 'shop', ...NETWORK, restart })
  // Port 0: QEMU takes a free one, and tells which when it is asked.
  const forward = guestPort === undefined ? '' : `,hostfwd=tcp:127.0.0.1:0-:${guestPort}`
  return spawn(
    `qemu-system-${architecture}`,
    [
      ...MACHINES[architecture],
      ...['-accel', 'tcg', '-m', `${memory}`, '-nodefaults', '-no-reboot', '-display', 'none'],
      ...['-kernel', image.kernelPath, '-initrd', image.initrdPath],
      ...['-append', `${image.kernelArguments} ${settings}`, '-serial', 'stdio'],
      ...['-netdev', `user,id=net,restrict=on${forward}`],
      ...['-device', 'virtio-net-pci,netdev=net,romfile='],
      ...(image.diskPath === undefined
        ? []
        : ['-drive', `file=${image.diskPath},format=raw,if=virtio,snapshot=on`]),
      ...drives.flatMap((drive) => ['-drive', `${drive},format=raw,if=virtio`]),
      ...['-chardev', 'socket,fd=3,id=monitor', '-mon', 'monitor,mode=readline'],
    ],
    { stdio: ['ignore', 'pipe', 'inherit', 'pipe'] },
  )
}

export function boot(image: BootImage, init: BootInit = {}): BootedGuest {
  const child = spawnQemu(image, init)
  const monitor = child.stdio[3]
  if (!(monitor instanceof Duplex)) throw new TypeError('no monitor')
  const exited = once(child, 'close') // all that it printed is read by then
  const lines: string[] = []
  const waiting = new Set<() => void>()
  if (!child.stdout) throw new TypeError('no console')
  createInterface({ input: child.stdout }).on('line', (line) => {
    lines.push(line)
    for (const look of waiting) look()
  })
  return {
    lines,
    exited,
    line: (pattern, patienceMs = PATIENCE_MS) =>
      new Promise((resolve, reject) => {
        const end = setTimeout(() => {
          reject(new Error(`no line ${pattern}; it printed ${lines.join('\n')}`))
        }, patienceMs)
        const look = (): void => {
          const found = lines.find((line) => pattern.test(line))
          if (found === undefined) return
          clearTimeout(end)
          waiting.delete(look)
          resolve(found)
        }
        waiting.add(look)
        look()
      }),
    pressPowerButton: () => void monitor.write('system_powerdown\n'),
    port: async () => {
      monitor.write('info usernet\n')
      let answer = ''
      for await (const chunk of monitor.iterator({ destroyOnReturn: false })) {
        answer += String(chunk)
        const found = /HOST_FORWARD\]\s+\d+\s+127\.0\.0\.1\s+(\d+)/.exec(answer)
        if (found) return Number(found[1])
      }
      throw new Error(`no port in ${answer}`)
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await exited
    },
  }
}
