/** Checks what Kubernetes needs of the host, and cleans up what it leaves behind. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NotReadyError, requirePrograms, UsageError } from '@mycelium/component'
import { findProgram } from '@mycelium/interface/system'
import { API_PORT, KUBELET_PORT } from '../constants.ts'
import { isBelow, type Mount, mountOf, readMounts } from '../core/mounts.ts'
import { type OwnAddress, rangeConflictOf } from '../core/range-conflict.ts'
import type { Role } from '../core/roster.ts'
import { RUNTIME_FOLDER, stockProgramsOf } from '../core/stock.ts'
import { machineName, SANDBOX_REFUSAL } from './commands.ts'
import { k3sLeftovers } from './k3s-files.ts'

const KUBELET_FOLDER = '/var/lib/kubelet'
const CAP_SYS_RESOURCE = 24n
/** The Debian package of each required tool. */
const TOOLS = { unshare: 'util-linux', nsenter: 'util-linux', ip: 'iproute2', nft: 'nftables' }
const RUNTIME = { containerd: 'containerd', runc: 'runc' }

const GET_K3S =
  'put the program k3s into /usr/local/bin (https://docs.k3s.io/installation; with its ' +
  'installer, set INSTALL_K3S_SKIP_ENABLE=true), or name a directory of upstream binaries ' +
  'with --binaries'

function mayAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode)
    return true
  } catch {
    return false
  }
}

/**
 * Returns the paths of all programs that a machine runs, by name.
 *
 * @throws {NotReadyError} if any is missing
 */
export function findPrograms(role: Role, binaries: string | undefined): Record<string, string> {
  const packages: Record<string, string> = { ...TOOLS, ...(binaries && RUNTIME) }
  const own = binaries === undefined ? ['k3s'] : stockProgramsOf(role)
  const given = (name: string) => binaries && findProgram(name, binaries)
  for (const name of own.filter((one) => !(one in packages))) {
    if (binaries === undefined && !findProgram(name))
      throw new NotReadyError('K3s is missing', { fix: GET_K3S })
    if (binaries && !given(name)) throw new NotReadyError(`${binaries} has no program ${name}`)
  }
  requirePrograms(Object.fromEntries(Object.entries(packages).filter(([name]) => !given(name))))
  const names = [...own, ...Object.keys(packages)]
  return Object.fromEntries(names.map((name) => [name, given(name) ?? findProgram(name) ?? name]))
}

/** @throws {NotReadyError} if Kubernetes cannot run here, or would harm what already does */
export async function checkHost(): Promise<void> {
  if (process.geteuid?.() !== 0) {
    throw new NotReadyError('Kubernetes needs root', { fix: 'run the daemon as root' })
  }
  const conflict = rangeConflictOf(ownAddresses())
  if (conflict) throw new NotReadyError(conflict.message, { fix: conflict.fix })
  for (const port of [API_PORT, KUBELET_PORT]) await checkPort(port)
  // The command line lifts the sandbox at this refusal, so other obstacles come first.
  if (statusField('NoNewPrivs') === '1' || !mayAccess('/var/lib', constants.W_OK)) {
    throw new NotReadyError(SANDBOX_REFUSAL, {
      fix: 'on its machine, run sudo mycelium install --systemd --kubernetes',
    })
  }
  for (const path of ['/run', KUBELET_FOLDER]) {
    const mount = mountOf(mounts(), path)
    if (mount?.isShared) continue
    throw new NotReadyError(`pods would not see what is mounted in ${path}`, {
      fix: `mount --make-rshared ${mount?.path ?? '/'}`,
    })
  }
}

async function checkPort(port: number): Promise<void> {
  const server = createServer()
  await once(server.listen(port), 'listening').catch((cause: unknown) => {
    const fix = 'stop the Kubernetes that runs here, as by systemctl disable --now k3s'
    throw new NotReadyError(`port ${port} is in use`, { fix, cause })
  })
  await once(server.close(), 'close')
}

/**
 * Returns the default Node name.
 * @throws {UsageError} if the host name is not a valid one
 */
export function nameOfHost(): string {
  const [name = ''] = hostname().toLowerCase().split('.')
  if (machineName.safeParse(name).success) return name
  throw new UsageError(`${hostname()} is not a valid Node name: choose one with --name`)
}

/** Returns the addresses and names by which clients may reach this machine. */
export function ownHosts(): string[] {
  const names = [hostname().toLowerCase(), 'localhost'].filter((one) => /^[a-z0-9.-]+$/.test(one))
  const addresses = ownAddresses().map(({ address }) => address)
  return [...new Set(['127.0.0.1', ...addresses, ...names])]
}

function ownAddresses(): OwnAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([interfaceName, entries = []]) =>
    entries.flatMap(({ family, address }) => (family === 'IPv4' ? { interfaceName, address } : [])),
  )
}

/** True if this process may protect processes from the OOM killer (CAP_SYS_RESOURCE). */
export function canLowerOomScore(): boolean {
  return ((BigInt(`0x${statusField('CapEff') ?? 0}`) >> CAP_SYS_RESOURCE) & 1n) === 1n
}

function statusField(name: string): string | undefined {
  const status = readFileSync('/proc/self/status', 'utf8')
  return new RegExp(`^${name}:\\s*(\\w+)`, 'm').exec(status)?.[1]
}

const mounts = (): Mount[] => readMounts(readFileSync('/proc/self/mountinfo', 'utf8'))

/**
 * Removes what Kubernetes left, once its pods are gone. It unmounts everything first, so that no
 * volume's data is deleted.
 */
export async function clearHost(folder: string, binaries: string | undefined): Promise<void> {
  const own = binaries === undefined ? k3sLeftovers() : [RUNTIME_FOLDER]
  const folders = [...own, join(KUBELET_FOLDER, 'pods'), folder]
  const find = (): Mount | undefined =>
    mounts().findLast(({ path }) => folders.some((one) => isBelow(path, one)))
  for (let mount = find(); mount; mount = find()) {
    await promisify(execFile)('umount', ['--lazy', '--no-canonicalize', mount.path])
  }
  for (const path of folders) await rm(path, { recursive: true, force: true })
}
