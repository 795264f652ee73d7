/** Two machines whose memory is limited by cgroups, with projects of one nginx each. */
import { spawn } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { DrillLan, type DrillNode } from '@mycelium/drills/testing'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'
import { capTranslatedCode } from '../../packages/node/bench/density/capped-qemu.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { MachineGroup } from './machine-group.ts'

/** The limit on each emulator's translated code, which a machine with KVM would not need. */
export const CODE_MEBIBYTES = 128
const RANGE = '10.203.0.200-249'
const SLACK = 10
const SAMPLE_MS = 250
const REPORT_MS = 30_000
const NOTABLE = /^\{.*"(?:warn|error|raft member changed)"/
const CLIENTS = fileURLToPath(new URL('programs/clients.ts', import.meta.url))
/** A wrapper command that runs a program on the CPUs that the file in its first argument lists. */
const ON_CPUS = ['sh', '-c', 'exec taskset --cpu-list "$(cat "$0")" "$@"']

/** A line written to /go makes the container's main process fill more than its guest has. */
const composeOf = (isPrivileged: boolean): string => `services:
  web:
    image: mycelium-nginx:1
    privileged: ${isPrivileged}
    restart: unless-stopped
    ports: ["8080:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    command: >-
      sh -c 'rm -f /go; mkfifo /go; nginx; read line </go;
      exec dd if=/dev/zero of=/dev/null bs=2000M'
`

const NGINX = `user nobody nogroup;
events {}
http {
  access_log off;
  keepalive_timeout 1d;
  keepalive_time 1d;
  keepalive_requests 1000000;
  client_header_timeout 1d;
  server { listen 80; return 204; }
}
`

export class SmallMachines implements AsyncDisposable {
  readonly lan: DrillLan
  readonly groups: readonly MachineGroup[]
  /** The most MiB that each machine has used, without its page cache. */
  readonly peaks: number[] = [0, 0]
  readonly folder: string
  readonly #ends: AsyncDisposableStack
  readonly #printed = new Set<string>()
  readonly #startedAt = performance.now()

  private constructor(
    parts: { lan: DrillLan; groups: readonly MachineGroup[]; folder: string },
    ends: AsyncDisposableStack,
  ) {
    this.lan = parts.lan
    this.groups = parts.groups
    this.folder = parts.folder
    this.#ends = ends
    const timers = [
      setInterval(() => this.#sample(), SAMPLE_MS),
      setInterval(() => this.#report(), REPORT_MS),
    ]
    ends.defer(() => timers.forEach(clearInterval))
  }

  /** @param parent - the cgroup below which the machines get theirs */
  static async start(
    parent: string,
    mebibytes: number,
    signal: AbortSignal,
  ): Promise<SmallMachines> {
    await using ends = new AsyncDisposableStack()
    const folder = mkdtempSync(join(tmpdir(), 'density-'))
    ends.defer(() => rmSync(folder, { recursive: true, maxRetries: 10 }))
    chmodSync(folder, 0o711) // QEMU runs as another user.
    await prepareComposeGuest({ signal })
    await capTranslatedCode(folder, CODE_MEBIBYTES)
    process.argv[1] = BUNDLE // The nodes are started from it.
    const groups = [0, 1].map(() => ends.use(new MachineGroup(parent, mebibytes)))
    const prefixes = groups.map(({ prefix }, index) => {
      writeFileSync(cpuFileOf(folder, index), allowedCpus().join())
      return [...ON_CPUS, cpuFileOf(folder, index), ...prefix]
    })
    const lan = ends.use(
      await DrillLan.form({ folder, signal, note: print, prefixes }, SLACK, RANGE),
    )
    return new SmallMachines({ lan, groups, folder }, ends.move())
  }

  /** Gives each machine one core, for the programs that start from now on. */
  pinToOneCoreEach(): void {
    const cpus = allowedCpus()
    for (const index of this.groups.keys())
      writeFileSync(cpuFileOf(this.folder, index), `${cpus[index % cpus.length]}`)
  }

  /** Prints the text at once, with the memory of both machines. */
  say(text: string): void {
    const seconds = Math.round((performance.now() - this.#startedAt) / 1_000)
    const used = this.groups.map(({ usedMebibytes }) => usedMebibytes).join(' and ')
    print(`[${seconds} s; ${used} MiB in use] ${text.trimEnd()}`)
  }

  /** Returns why a guest like that of a project could not be created now. */
  async lacksFor(at: DrillNode, name: string): Promise<readonly string[]> {
    const guest = { image: 'compose', systemDisk: true, network: false }
    const memory = { memoryMebibytes: 1_024, memoryFloorMebibytes: 256 }
    return (await at.command('vm.plan', { name, ...guest, ...memory })).lacks
  }

  /** Deploys a project without a size. */
  async deploy(
    at: DrillNode,
    name: string,
    { isPrivileged = false, options = [] }: { isPrivileged?: boolean; options?: string[] } = {},
  ): Promise<string> {
    const folder = join(this.folder, name)
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'compose.yaml'), composeOf(isPrivileged))
    writeFileSync(join(folder, 'nginx.conf'), NGINX)
    const { archivePath } = await prepareContainerArchive('nginx')
    return await at.type(['deploy', folder, '--yes', '--archive', archivePath, ...options])
  }

  /** Connects to each address. The result sends one request on each, and gives the waits. */
  connect(addresses: readonly string[]): () => Promise<(number | null)[]> {
    const [program = '', ...args] = [...this.lan.laptop.prefix, process.execPath, CLIENTS]
    const child = spawn(program, [...args, ...addresses], { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#ends.defer(() => void child.kill())
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    return async () => {
      child.stdin.write('\n')
      return JSON.parse(String((await lines.next()).value)) as (number | null)[]
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }

  /** Prints the daemons' new warnings and elections, which explain a failure. */
  #report(): void {
    this.say('still running')
    for (const { name, logLines } of this.lan.nodes) {
      for (const line of logLines.filter((one) => NOTABLE.test(one) && !this.#printed.has(one))) {
        this.#printed.add(line)
        print(`${name}: ${line}`)
      }
    }
  }

  #sample(): void {
    for (const [index, { usedMebibytes }] of this.groups.entries()) {
      this.peaks[index] = Math.max(this.peaks[index] ?? 0, usedMebibytes)
    }
  }
}

function cpuFileOf(folder: string, index: number): string {
  return join(folder, `cpus-${index + 1}`)
}

/** Returns the CPUs on which this process may run. */
function allowedCpus(): number[] {
  const [, list = ''] = /^Cpus_allowed_list:\s*(\S+)/m.exec(
    readFileSync('/proc/self/status', 'utf8'),
  )!
  return list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, index) => first + index)
  })
}

/** The test runner would hold the output of `console` back. */
function print(text: string): void {
  process.stderr.write(`${text}\n`)
}
