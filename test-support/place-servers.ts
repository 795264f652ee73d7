/**
 * Starts real servers on loopback, each with a directory or bucket `garden`, and with update checks
 * and telemetry off.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AwsClient } from 'aws4fetch'
import { missingPrograms, programDirectory } from './conda-programs.ts'
import { ONLY_LONG } from './long-form.ts'
import { freePorts } from './member-process.ts'
import { scratch, startServer } from './server-process.ts'
import type { Stack } from './server-process.ts'

export const APACHE = '/usr/sbin/apache2'
/** The directory of the programs from conda-forge. */
export const PROGRAMS: string = programDirectory('place-servers')
/** A suffix for the name of a test with one of those programs. It is empty if the test can run. */
export const NO_PROGRAMS: string = ONLY_LONG || missingPrograms('place-servers')

const hex = (bytes: number): string => randomBytes(bytes).toString('hex')
/** Credentials in the format that Garage requires. */
export const login: Readonly<Record<'user' | 'password', string>> = {
  user: `GK${hex(12)}`,
  password: hex(32),
}

/** Returns the URL of a new, empty witness. */
export type NewPlace = () => string

const oddName = (): string => `${hex(4)} grün+(1)`

export async function startApache(stack: Stack): Promise<NewPlace> {
  const folder = scratch(stack)
  const [port] = await freePorts(1)
  const modules = 'mpm_event authn_core authn_file authz_core authz_user auth_basic dav dav_fs'
  const settings = [
    ...modules
      .split(' ')
      .map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`),
    `ServerName localhost\nListen 127.0.0.1:${port}\nPidFile pid\nErrorLog errors`,
    'ThreadsPerChild 64\nMaxRequestWorkers 64',
    `DefaultRuntimeDir .\nDocumentRoot "${folder}"\nDavLockDB locks`,
    '<Location /garden>\nDav On\nAuthType Basic\nAuthName garden\nAuthUserFile users',
    'Require valid-user\n</Location>\n',
  ]
  const hash = createHash('sha1').update(login.password).digest('base64')
  for (const [name, text] of [
    ['settings', settings.join('\n')],
    ['users', `${login.user}:{SHA}${hash}\n`],
  ] as const) {
    writeFileSync(join(folder, name), text)
    chmodSync(join(folder, name), 0o644)
  }
  const open = (path: string): void => {
    mkdirSync(join(folder, path), { recursive: true })
    chmodSync(join(folder, path), 0o777)
  }
  for (const path of ['.', 'garden']) open(path)
  const user = process.getuid?.() === 0 ? ['--reuid=65534', '--regid=65534', '--clear-groups'] : []
  await startServer(stack, {
    command: [...user, APACHE, '-X', '-d', folder, '-f', 'settings'],
    folder,
    probe: () => fetch(`http://127.0.0.1:${port}/garden/`, { method: 'HEAD' }),
  })
  return () => {
    const path = `garden/${oddName()}`
    open(path)
    return `dav://127.0.0.1:${port}/${path}`
  }
}

export function bucketAt(port: number | undefined): NewPlace {
  return () => `s3://garden/${oddName()}?endpoint=http://127.0.0.1:${port}`
}

async function makeBucket(port: number | undefined): Promise<void> {
  const keys = { accessKeyId: login.user, secretAccessKey: login.password }
  const client = new AwsClient({ ...keys, service: 's3', region: 'us-east-1', retries: 0 })
  const bucket = `http://127.0.0.1:${port}/garden`
  await client.fetch(bucket, { method: 'PUT' })
  const answer = await client.fetch(`${bucket}/first`, { method: 'PUT', body: 'x' })
  assert.ok(answer.ok, await answer.text())
}

export async function startMinio(stack: Stack): Promise<NewPlace> {
  const folder = scratch(stack)
  const [port] = await freePorts(1)
  await startServer(stack, {
    command: [join(PROGRAMS, 'minio'), 'server', '--quiet', `--address=127.0.0.1:${port}`, 'data'],
    folder,
    env: {
      MINIO_ROOT_USER: login.user,
      MINIO_ROOT_PASSWORD: login.password,
      MINIO_UPDATE: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
      MINIO_BROWSER: 'off',
    },
    probe: () => makeBucket(port),
  })
  return bucketAt(port)
}

export async function startSeaweed(stack: Stack): Promise<NewPlace> {
  const folder = scratch(stack)
  const ports = await freePorts(8)
  const parts = ['s3', 'master', 'volume', 'filer']
  for (const [at, part] of parts.entries()) {
    // no option changes this path
    const socket = `/tmp/seaweedfs-${part}-grpc-${ports[2 * at + 1]}.sock`
    stack.defer(() => rmSync(socket, { force: true }))
  }
  const credentials = [{ accessKey: login.user, secretKey: login.password }]
  const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List'] }]
  writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }))
  const options = [
    '-dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none',
    '-master.volumeSizeLimitMB=16 -volume.max=32 -s3 -s3.config=s3.json -s3.port.iceberg=0',
    '-filer.localSocket=filer.sock -s3.localSocket=s3.sock',
    ...parts.map(
      (part, at) => `-${part}.port=${ports[2 * at]} -${part}.port.grpc=${ports[2 * at + 1]}`,
    ),
  ]
  await startServer(stack, {
    command: [join(PROGRAMS, 'weed'), 'server', ...options.flatMap((line) => line.split(' '))],
    folder,
    probe: () => makeBucket(ports[0]),
  })
  return bucketAt(ports[0])
}

export async function startGarage(stack: Stack): Promise<NewPlace> {
  const folder = scratch(stack)
  const [port, ownPort] = await freePorts(2)
  const settings = `metadata_dir = "meta"
data_dir = "data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:${ownPort}"
rpc_public_addr = "127.0.0.1:${ownPort}"
rpc_secret = "${hex(32)}"
[s3_api]
s3_region = "garage"
api_bind_addr = "127.0.0.1:${port}"
`
  writeFileSync(join(folder, 'settings'), settings)
  const program = join(PROGRAMS, 'garage')
  const env = { GARAGE_CONFIG_FILE: 'settings' }
  const garage = (...args: string[]): string =>
    execFileSync(program, args, { cwd: folder, env, stdio: 'pipe', encoding: 'utf8' })
  const probe = (): string => garage('status')
  await startServer(stack, { command: [program, 'server'], folder, env, probe })
  garage('layout', 'assign', '-z', 'here', '-c', '1G', garage('node', 'id', '-q').slice(0, 16))
  garage('layout', 'apply', '--version', '1')
  garage('bucket', 'create', 'garden')
  garage('key', 'import', '--yes', login.user, login.password)
  garage('bucket', 'allow', '--read', '--write', 'garden', '--key', login.user)
  return () => `${bucketAt(port)()}&region=garage`
}
