/** Runs Debian's docker-registry for tests, in a network namespace that the test has created. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'

export interface LocalRegistryInit {
  /** A program, with its arguments, that runs a command in the namespace. */
  readonly prefix: readonly string[]
  /** The IPv4 address to listen on, at a free port. */
  readonly address: string
  /** The storage directory. Registries that share it have the same images. */
  readonly directory: string
  /** Serves HTTPS, with a new self-signed certificate. @default plain HTTP */
  readonly hasTls?: boolean
  /** A DNS name of the address, for the certificate and `host`. @default none */
  readonly name?: string
  /** The lines of an htpasswd file. @default it asks for no credentials */
  readonly users?: string
}

export interface LocalRegistry extends AsyncDisposable {
  /** The registry's name or address, and its port. */
  readonly host: string
  /** With `hasTls`, the file of the certificate that clients must trust. */
  readonly certificatePath: string
}

/** Returns a suffix for the name of a skipped test, or an empty string if a registry can run. */
export function localRegistryLack(): string {
  const missing = ['docker-registry', 'openssl'].find((name) => spawnSync(name, ['help']).error)
  return missing === undefined ? '' : ` (skipped without ${missing})`
}

/** Starts a registry, and resolves when it listens. It ends with this process at the latest. */
export async function startLocalRegistry(init: LocalRegistryInit): Promise<LocalRegistry> {
  const { prefix, address, directory, hasTls, name, users } = init
  const stem = join(directory, randomUUID())
  const tls = { certificate: `${stem}.crt`, key: `${stem}.key` }
  if (hasTls) {
    const names = [`IP:${address}`, ...(name === undefined ? [] : [`DNS:${name}`])]
    await promisify(execFile)('openssl', [
      ...['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
      ...['-subj', '/CN=test', '-addext', `subjectAltName=${names.join()}`],
      ...['-keyout', tls.key, '-out', tls.certificate],
    ])
  }
  if (users) await writeFile(`${stem}.users`, users)
  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: join(directory, 'registry') } },
    http: { addr: `${address}:0`, ...(hasTls && { tls }) },
    ...(users && { auth: { htpasswd: { realm: 'test', path: `${stem}.users` } } }),
  }
  await writeFile(`${stem}.yml`, JSON.stringify(config))
  const words = ['setpriv', '--pdeathsig=KILL', 'docker-registry', 'serve', `${stem}.yml`]
  const [program = '', ...args] = [...prefix, ...words]
  const child = spawn(program, args, {
    env: { PATH: process.env['PATH'], OTEL_TRACES_EXPORTER: 'none' },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const closed = once(child, 'close')
  const host = await new Promise<string>((resolve, reject) => {
    let last = ''
    createInterface(child.stderr).on('line', (line) => {
      last = line
      const found = /listening on ([\d.]+:\d+)/.exec(line)?.[1]
      if (found !== undefined) resolve(found)
    })
    closed.then(() => reject(new Error(`docker-registry ended: ${last}`)), reject)
  })
  return {
    host: host.replace(address, name ?? address),
    certificatePath: tls.certificate,
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await closed
    },
  }
}
