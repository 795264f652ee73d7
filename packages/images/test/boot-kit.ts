/** Boots an image under emulation, as any user of QEMU would. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { Duplex } from 'node:stream'
import { hostArchitecture } from '../src/architecture.ts'
import {
  type BootImage,
  type GuestArchitecture,
  type GuestRestart,
  guestSettingArguments,
} from '../src/index.ts'

/** The timeout for one wait. A guest boots in 3 s on an idle machine. */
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
  /** The console lines printed so far. */
  readonly lines: readonly string[]
  /** Resolves to the first matching line, whether it is already printed or comes later. */
  line(pattern: RegExp, patienceMs?: number): Promise<string>
  /** Returns the local port that is forwarded to the guest's port. */
  port(): Promise<number>
  pressPowerButton(): void
  readonly exited: Promise<unknown>
}

export interface BootInit {
  readonly guestPort?: number
  /** The guest's memory, in MiB. */
  readonly memory?: number
  readonly restart?: GuestRestart
  readonly architecture?: GuestArchitecture
  /** Additional drives, in the syntax of QEMU's `-drive`. */
  readonly drives?: readonly string[]
  /** A file that the guest gets as a read-only NVDIMM. */
  readonly mapped?: string | undefined
}

function spawnQemu(
  image: BootImage,
  {
    guestPort,
    memory = 256,
    restart = 'no',
    drives = [],
    mapped,
    architecture = hostArchitecture(),
  }: BootInit,
): ChildProcess {
  const settings = guestSettingArguments({ name: 'shop', ...NETWORK, restart })
  // With port 0, QEMU picks a free port, which its monitor reports.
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
      ...(mapped === undefined ? [] : nvdimmArguments(mapped)),
      ...['-chardev', 'socket,fd=3,id=monitor', '-mon', 'monitor,mode=readline'],
    ],
    { stdio: ['ignore', 'pipe', 'inherit', 'pipe'] },
  )
}

function nvdimmArguments(path: string): readonly string[] {
  const file = `mem-path=${path},size=${statSync(path).size},share=on,readonly=on`
  return [
    ...['-machine', 'nvdimm=on', '-m', 'slots=1,maxmem=2G'],
    ...['-object', `memory-backend-file,id=mapped,${file}`],
    ...['-device', 'nvdimm,memdev=mapped,unarmed=on'],
  ]
}

export function boot(image: BootImage, init: BootInit = {}): BootedGuest {
  const child = spawnQemu(image, init)
  const monitor = child.stdio[3]
  if (!(monitor instanceof Duplex)) throw new TypeError('no monitor')
  const exited = once(child, 'close') // by then, all its output has been read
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
