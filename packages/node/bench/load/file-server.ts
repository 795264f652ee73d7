import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { PROXY_IMAGE } from '@mycelium/compose/testing'
import type { DrillLan, DrillNode } from '@mycelium/drills/testing'
import { prepareContainerArchive, prepareProxyArchive } from '@mycelium/images'

const REQUEST_SECONDS_MAX = 300
const REQUEST_GAP_MS = 100

/** The container is privileged so that it can drop the guest's page cache. */
const COMPOSE = `services:
  web:
    image: mycelium-nginx:1
    privileged: true
    ports: ["8080:80"]
    volumes: ["data:/data", "./nginx.conf:/etc/nginx/nginx.conf:ro"]
    command: sh -c 'echo small >/data/small; chown -R nobody /data; exec nginx -g "daemon off;"'
volumes:
  data:
`

const NGINX = `user nobody nogroup;
events {}
http {
  access_log off;
  sendfile on;
  server {
    listen 80;
    root /data;
    dav_methods PUT;
    client_max_body_size 0;
    client_body_temp_path /data/.incoming;
  }
}
`

export interface FileServerInit {
  readonly lan: DrillLan
  /** A temporary directory. */
  readonly folder: string
  readonly name: string
  readonly survive: string
}

/** The waits of the small requests during some work, in seconds. */
export interface Waits {
  readonly waits: readonly number[]
  readonly failures: number
  readonly workSeconds: number
}

/** A project whose nginx stores and serves the files of a volume, and its client on the LAN. */
export class FileServer {
  readonly #init: FileServerInit
  readonly #folder: string
  /** The start of its URLs, and the options with which curl reaches them. */
  #origin = ''
  #options: readonly string[] = []
  active: DrillNode

  private constructor(init: FileServerInit) {
    this.#init = init
    this.#folder = join(init.folder, init.name)
    this.active = init.lan.nodes[0]
  }

  /** @param at - the machine that must run it. By default the network chooses. */
  static async deploy(init: FileServerInit, at?: DrillNode): Promise<FileServer> {
    const server = new FileServer(init)
    await mkdir(server.#folder, { recursive: true })
    await writeFile(join(server.#folder, 'compose.yaml'), COMPOSE)
    await writeFile(join(server.#folder, 'nginx.conf'), NGINX)
    await server.#deploy([])
    if (at !== undefined && (await init.lan.waitProtected(init.name)).runner !== at) {
      await at.type(['vm', 'migrate', init.name])
    }
    const { runner, holder, address } = await init.lan.waitProtected(init.name)
    if (at !== undefined && runner !== at) throw new Error(`${init.name} has not moved`)
    server.active = runner
    server.#origin = `http://${address}:8080`
    server.#report('its address', holder.id)
    return server
  }

  get standby(): DrillNode {
    return this.#init.lan.otherThan(this.active)
  }

  /** Adds the proxy to the project. Later requests go to its name at the shared address. */
  async useHttps(): Promise<void> {
    const { lan, name, folder } = this.#init
    await prepareProxyArchive(PROXY_IMAGE)
    await this.#deploy(['--https', '80'])
    this.active = (await lan.waitProtected(name)).runner
    const caFile = join(folder, 'ca.pem')
    await writeFile(caFile, await this.active.type(['https', 'ca']))
    const { vms, shared } = await this.active.command('house.list', {})
    this.#origin = `https://${vms.find(({ vm }) => vm === name)?.names[0]}`
    this.#options = ['--cacert', caFile, '--connect-to', `::${shared?.address}:`]
    this.#report('the shared address', shared?.holder)
  }

  /** Runs a shell script in the container. */
  async run(script: string): Promise<void> {
    await this.active.type(['exec', this.#init.name, 'web', 'sh', '-ec', script])
  }

  /** Uploads new random bytes, and returns the seconds that the request took. */
  async upload(path: string, bytes: number): Promise<number> {
    const source = join(this.#init.folder, 'random')
    await writeFile(source, randomBytes(bytes))
    const seconds = await this.#request(path, ['--upload-file', source])
    await this.run('sync')
    return seconds
  }

  /** Returns the seconds that the request took. */
  async download(path: string): Promise<number> {
    return await this.#request(path, [])
  }

  /** Requests a small file again and again while `work` runs, each time on a new connection. */
  async waitsDuring(work: () => Promise<void>): Promise<Waits> {
    const startedAt = performance.now()
    let workSeconds: number | undefined
    const working = work().finally(() => (workSeconds = (performance.now() - startedAt) / 1_000))
    working.catch(() => {}) // It is awaited below.
    const waits: number[] = []
    let failures = 0
    const fail = ({ message }: Error): number => {
      console.error(message)
      failures++
      return REQUEST_SECONDS_MAX
    }
    for (; workSeconds === undefined; await delay(REQUEST_GAP_MS)) {
      waits.push(await this.download('small').catch(fail))
    }
    await working
    return { waits, failures, workSeconds }
  }

  async remove(): Promise<void> {
    await this.active.type(['rm', this.#init.name, '--volumes'])
  }

  async #deploy(options: readonly string[]): Promise<void> {
    const { lan, survive } = this.#init
    const { archivePath } = await prepareContainerArchive('nginx')
    const line = ['deploy', this.#folder, '--yes', '--survive', survive, '--archive', archivePath]
    await lan.nodes[0].type([...line, ...options])
  }

  #report(address: string, holder: string | undefined): void {
    const { name, survive } = this.#init
    const role = holder === this.active.id ? 'the active host' : 'the standby'
    console.error(`${name}, --survive ${survive}, on ${this.active.name}: ${role} holds ${address}`)
  }

  async #request(path: string, options: readonly string[]): Promise<number> {
    const [program = '', ...args] = [
      ...[...this.#init.lan.laptop.prefix, 'curl', '-sSf', '--http1.1', '--noproxy', '*'],
      ...['--max-time', `${REQUEST_SECONDS_MAX}`, '-o/dev/null', '--write-out', '%{time_total}'],
      ...[...this.#options, ...options, `${this.#origin}/${path}`],
    ]
    return Number((await promisify(execFile)(program, args)).stdout)
  }
}
