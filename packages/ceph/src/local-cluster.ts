import { execFile, spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { CephCluster } from './core/cluster.ts'

const STEP_MS_MAX = 300_000
const [POOL, USER] = ['rbd', 'mycelium']
/** The size of each OSD's sparse file. */
const OSD_BYTES = 8 * 2 ** 30

export interface LocalCephInit {
  /** The directory for all its files. The caller removes it. */
  readonly folder: string
  /** A free port for the monitor. */
  readonly port: number
  /** @default '127.0.0.1' */
  readonly address?: string
  /** A wrapper command for all its programs, such as one that enters a network namespace. */
  readonly prefix?: readonly string[]
  /**
   * The number of OSDs, each of which has all data.
   * @default 1
   */
  readonly osdCount?: number
  /**
   * Whether it has a manager, without which Ceph knows no free space and enforces no quota.
   * @default false
   */
  readonly hasManager?: boolean
}

/** A running cluster. Its processes end with this one. */
export interface LocalCeph extends AsyncDisposable {
  /** The access of a user that has only `profile rbd`. */
  readonly cluster: CephCluster
  /** The path of the administrator's `ceph.conf`. */
  readonly config: string
  /** The processes of the monitor, the OSDs and the manager, in this order. */
  readonly pids: readonly number[]
  /** Runs a program of Ceph as the administrator, and returns its output. */
  readonly run: (...command: string[]) => Promise<string>
}

/** Says what to install before a local cluster can be used, or returns undefined. */
export function whyNoLocalCeph(): string | undefined {
  const has = (program: string): boolean => spawnSync(program, ['--version']).status === 0
  const driver = spawnSync('qemu-img', ['info', '--image-opts', 'driver=rbd'], { encoding: 'utf8' })
  const hasDriver = !driver.error && !driver.stderr.includes('Unknown driver')
  if (hasDriver && ['ceph-mon', 'ceph-osd', 'ceph-mgr', 'rbd'].every(has)) return undefined
  return 'Ceph is missing: apt install ceph-mon ceph-osd ceph-mgr qemu-utils qemu-block-extra'
}

const configOf = (
  { folder, address, port, osdCount }: Required<LocalCephInit>,
  fsid: string,
) => `[global]
fsid = ${fsid}
mon host = [v2:${address}:${port}]
ms bind msgr1 = false
keyring = ${folder}/keyring
run dir = ${folder}
admin socket =
crash dir = ${folder}
log to file = false
auth allow insecure global id reclaim = false
mon cluster log to file = false
mon data = ${folder}/mon
mon data avail crit = 1
mon data avail warn = 1
mon warn on pool no redundancy = false
mgr initial modules =
osd crush chooseleaf type = 0
osd crush update on start = false
osd pool default pg autoscale mode = off
osd pool default size = ${osdCount}
osd pool default min size = ${osdCount}
# A lone OSD that was paused beyond its read lease can block requests for good.
osd pool default read lease ratio = 100
# Else the client answers writes that no OSD has.
rbd cache = false
[mgr]
public addr = ${address}
mgr data = ${folder}
# Statistics need none of the Python modules, which load slowly. The health reports them.
mgr module path = ${folder}/modules
[osd]
public addr = ${address}
cluster addr = ${address}
osd data = ${folder}/osd.$id
bluestore block size = ${OSD_BYTES}
`

async function createKeys(run: LocalCeph['run'], osds: readonly string[]): Promise<string> {
  const add = (name: string, caps: Record<string, string>): Promise<string> => {
    const words = Object.entries(caps).flatMap((cap) => ['--cap', ...cap])
    return run('ceph-authtool', 'keyring', '--gen-key', '--name', name, ...words)
  }
  await run('ceph-authtool', '--create-keyring', 'keyring')
  for (const name of ['mon.', 'mgr.a', 'client.admin', ...osds.map((id) => `osd.${id}`)])
    await add(name, { mon: 'allow *', osd: 'allow *', mgr: 'allow *' })
  await add(`client.${USER}`, { mon: 'profile rbd', osd: `profile rbd pool=${POOL}` })
  return (await run('ceph-authtool', 'keyring', '--print-key', '--name', `client.${USER}`)).trim()
}

/** Starts a cluster with one monitor and OSDs on files, and resolves when its pool takes writes. */
export async function startLocalCeph(given: LocalCephInit): Promise<LocalCeph> {
  const init = { address: '127.0.0.1', prefix: [], osdCount: 1, hasManager: false, ...given }
  const { folder, address, port, prefix, osdCount } = init
  const config = join(folder, 'ceph.conf')
  const options = { cwd: folder, env: { PATH: process.env['PATH'], CEPH_CONF: config } }
  const wrapper = ['--pdeathsig=KILL', '--', ...prefix]
  const run: LocalCeph['run'] = async (...command) => {
    const limited = { ...options, timeout: STEP_MS_MAX }
    return (await promisify(execFile)('setpriv', [...wrapper, ...command], limited)).stdout
  }
  await using started = new AsyncDisposableStack()
  const pids: number[] = []
  const serve = async (program: string, id: string): Promise<void> => {
    const args = [...wrapper, program, '--foreground', '-i', id]
    const child = spawn('setpriv', args, { ...options, stdio: 'ignore' })
    await once(child, 'spawn')
    const exited = once(child, 'exit')
    started.defer(async () => {
      child.kill('SIGKILL')
      await exited
    })
    pids.push(Number(child.pid))
  }
  const [fsid, monitor] = [randomUUID(), `v2:${address}:${port}`]
  const osds = Array.from({ length: osdCount }, (_, index) => String(index))
  await mkdir(join(folder, 'modules'), { recursive: true, mode: 0o700 })
  await writeFile(config, configOf(init, fsid))
  const key = await createKeys(run, osds)
  await run('monmaptool', '--create', '--fsid', fsid, '--addv', 'a', `[${monitor}]`, 'monmap')
  await run('osdmaptool', 'osdmap', '--createsimple', String(osdCount))
  await run('ceph-mon', '--mkfs', '-i', 'a', '--monmap', 'monmap', '--osdmap', 'osdmap')
  await serve('ceph-mon', 'a')
  for (const id of osds) {
    await mkdir(join(folder, `osd.${id}`))
    await run('ceph-osd', '--mkfs', '-i', id, '--osd-uuid', randomUUID())
    await serve('ceph-osd', id)
  }
  if (init.hasManager) await serve('ceph-mgr', 'a')
  await run('ceph', 'osd', 'pool', 'create', POOL, osdCount === 1 ? '8' : '32')
  await run('rbd', 'pool', 'init', POOL)
  const running = started.move()
  const cluster = { monitors: [monitor], pool: POOL, user: USER, key }
  return { cluster, config, pids, run, [Symbol.asyncDispose]: () => running.disposeAsync() }
}
