/** Starts a real API server and etcd on loopback, with the flags that our servers use. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { writeStateFile } from '@mycelium/component'
import { vi } from 'vitest'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import * as keys from '../src/component/secrets.ts'
import { jsonOf, kubeconfigOf } from '../src/core/setup.ts'
import { planStock } from '../src/core/stock.ts'
import { createKubernetesClient } from '../src/index.ts'

export const eventually = <Result>(callback: () => Promise<Result> | Result): Promise<Result> =>
  vi.waitFor(callback, { timeout: 100_000, interval: 100 })

async function freePort(): Promise<number> {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

export async function startApiServer(ends: AsyncDisposableStack) {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  ends.defer(() => rm(folder, { recursive: true }))
  const run = (name: string, args: readonly string[]): void => {
    const line = ['--pdeathsig', 'KILL', join(STOCK_PROGRAMS, name), ...args]
    const child = spawn('setpriv', line, { cwd: folder, stdio: 'ignore' })
    const exited = once(child, 'exit')
    ends.defer(async () => void (child.kill('SIGKILL'), await exited))
  }
  const url = `http://127.0.0.1:${await freePort()}`
  const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`]
  run('etcd', ['--unsafe-no-fsync', '--listen-peer-urls=http://127.0.0.1:0', ...urls])
  const secrets = keys.createSecrets()
  const ca = secrets.authority.cert
  const machine = { node: 'self', name: 'self', role: 'server', index: 1 } as const
  const datastore = { url, caFile: '', certFile: '', keyFile: '' }
  const { files, programs } = planStock({
    ...{ machine, folder, ca, paths: {}, canLowerOomScore: false },
    keys: keys.certifyMachine(secrets, machine),
    server: { ...keys.certifyControl(secrets, ['127.0.0.1']), datastore },
  })
  const port = await freePort()
  const server = `https://127.0.0.1:${port}`
  const administrator = keys.certifyAdministrator(secrets)
  const kubeconfig = {
    [join(folder, 'kubeconfig')]: jsonOf(kubeconfigOf(server, ca, administrator)),
  }
  for (const file of Object.entries({ ...files, ...kubeconfig })) await writeStateFile(...file)
  run('kube-apiserver', [
    ...(programs[0]?.args ?? []),
    ...['--bind-address=127.0.0.1', `--secure-port=${port}`, '--endpoint-reconciler-type=none'],
    '--disable-admission-plugins=ServiceAccount',
  ])
  const client = ends.use(createKubernetesClient({ server, ca, ...administrator }))
  await eventually(() => client.request('GET', '/readyz'))
  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const line = ['--kubeconfig=kubeconfig', '--cache-dir=cache', ...args]
    const program = join(STOCK_PROGRAMS, 'kubectl')
    return (await promisify(execFile)(program, line, { cwd: folder })).stdout
  }
  return { folder, server, secrets, client, kubectl }
}
