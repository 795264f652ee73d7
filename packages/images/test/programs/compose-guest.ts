/** Boots the Compose guest twice, and checks the behavior of its scripts. Needs `openssl`. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import * as images from '../../src/index.ts'
import { boot, type BootedGuest } from '../boot-kit.ts'

const PATIENCE_MS = 600_000
const MEBIBYTE = 2 ** 20
const architecture = process.argv[2] === 'aarch64' ? 'aarch64' : images.hostArchitecture()
const image = await images.prepareComposeGuest({ architecture, onProgress: console.log })
const folder = await mkdtemp(join(tmpdir(), 'compose-guest-'))
const [data, scratch] = [join(folder, 'data'), join(folder, 'scratch')]
const owner = makeIdentity()

interface Engine {
  readonly port: number
  readonly fingerprint: string | undefined
  /** The client's key and certificate. */
  readonly client: string
}

try {
  await makeBlank(data)
  await makeBlank(scratch)
  const fingerprint = await firstBoot()
  await truncate(data, 1_024 * MEBIBYTE)
  await writeFile(data, new Uint8Array(4_096), { flag: 'r+' })
  await makeBlank(scratch)
  await secondBoot(fingerprint)
} finally {
  await rm(folder, { recursive: true })
}

async function firstBoot(): Promise<string | undefined> {
  await using guest = start()
  const engine = await ready(guest)
  for (const client of ['', makeIdentity()]) {
    await assert.rejects(ask({ ...engine, client }, '/_ping'), /alert|ECONNRESET|hang up/)
  }
  console.log('ok: the engine is the one that the console names, and refuses strangers')
  const prepare = 'echo "touch /srv/booted" > /srv/mycelium/boot; df /volume; cat /etc/resolv.conf'
  assert.match(await output(engine, prepare), /\/dev\/vdc[^]*nameserver 10\.0\.2\.3/)
  console.log('ok: containers have a name server, and volumes on the scratch disk')
  const patient = 'trap "touch /srv/ended; exit" TERM; sleep 1d & wait'
  const container = await run(engine, patient)
  const inherited = 'echo is $(cat /proc/self/personality /proc/self/timerslack_ns)'
  assert.match(await output(engine, inherited), /is 0{8} 50000\n/)
  assert.match(await outputOfExec(engine, container, inherited), /is 0{8} 50000\n/)
  console.log('ok: containers and the commands in them have random addresses and exact timers')
  const { Runtimes } = JSON.parse(await ask(engine, '/info')) as { Runtimes: { runc: object } }
  assert.match(JSON.stringify(Runtimes.runc), /mountOptions/)
  assert.match(await output(engine, inherited, { Runtime: 'runc' }), /is 0{8} 50000\n/)
  console.log('ok: the engine knows the features of runc, and runs a container with it')
  const collected = await firewallOf(engine)
  assert.ok(
    collected.includes('-P FORWARD DROP') && collected.includes('-A FORWARD -j DOCKER-USER'),
  )
  // The engine may die before it responds.
  await outputOfExec(engine, container, 'killall -9 dockerd containerd').catch(() => {})
  await guest.line(/dockerd ended with exit code 137/, PATIENCE_MS)
  assert.match(await askUntilAnswered(engine, `${container}/json`), /"Running":true/)
  console.log('ok: a killed engine comes back, and its containers run on')
  // This engine has made its rules with the real iptables.
  assert.deepEqual(await firewallOf(engine), collected)
  console.log("ok: the rules that were collected at the boot are the engine's own")
  guest.pressPowerButton()
  await guest.line(/has shut down/, PATIENCE_MS)
  await guest.exited
  // This flag in the ext4 superblock would mean that the journal needs to be replayed.
  assert.equal((await readFile(data)).readUInt32LE(1_024 + 96) & 4, 0)
  console.log('ok: the power button leaves the disk clean')
  return engine.fingerprint
}

async function secondBoot(fingerprint: string | undefined): Promise<void> {
  const isMapped = architecture === 'x86_64'
  await using guest = start(isMapped ? image.systemDiskPath : undefined)
  const engine = { ...(await ready(guest)), fingerprint }
  await guest.line(/project is up/, PATIENCE_MS)
  assert.deepEqual(JSON.parse(await ask(engine, '/containers/json?all=1')), [])
  console.log('ok: the key stays, and containers of another scratch disk are gone')
  assert.match(await output(engine, 'ls -1 /srv; df -m /srv'), /booted[^]*ended[^]*vda +9\d\d /)
  console.log('ok: containers were asked to end, the disk is mended and grown, the project is up')
  const mount = await output(engine, 'grep " /usr " /proc/mounts')
  assert.match(mount, isMapped ? /pmem0 \/usr ext4 .*dax=always/ : /vdb1 \/usr ext4/)
  console.log(`ok: the system is ${isMapped ? 'mapped' : 'read from its disk'}`)
  const cached = "awk '/ctive.file/ { sum += $2 } END { print int(sum / 1024) }' /proc/meminfo"
  const fill = `dd if=/dev/zero of=/srv/file bs=1M count=100; sync; echo "cached $(${cached}) MiB"`
  const shrink = `until [ $(${cached}) -lt 60 ]; do sleep 5; done; echo reclaimed`
  assert.match(await output(engine, `${fill}; ${shrink}`), /cached [1-9]\d\d MiB[^]*reclaimed/)
  console.log('ok: idle page cache is reclaimed')
}

function start(mapped?: string): BootedGuest {
  const { kernelPath, initrdPath, systemDiskPath } = image
  const files = { 'ca.pem': owner.slice(owner.indexOf('-----BEGIN CERT')) }
  const kernelArguments = `${image.kernelArguments} ${images.guestSettingArguments({ files })}`
  const drives = [`file=${data}`, `file=${systemDiskPath},readonly=on`, `file=${scratch}`]
  const init = { architecture, drives, mapped, memory: 512, guestPort: images.ENGINE_PORT }
  return boot({ kernelPath, initrdPath, kernelArguments }, init)
}

async function ready(guest: BootedGuest): Promise<Engine> {
  await guest.line(/engine is ready|has shut down|ended with/, PATIENCE_MS)
  const fingerprint = images.engineFingerprint(guest.lines)
  assert.ok(fingerprint !== undefined, guest.lines.join('\n'))
  return { port: await guest.port(), fingerprint, client: owner }
}

async function ask(engine: Engine, path: string, body?: string): Promise<string> {
  const { port, client } = engine
  const asking = request(`https://127.0.0.1:${port}${path}`, {
    ...{ key: client, cert: client, rejectUnauthorized: false, agent: false },
    ...(body !== undefined && { method: 'POST', headers: { 'content-type': 'application/json' } }),
    signal: AbortSignal.timeout(PATIENCE_MS),
  })
  const [answer] = (await once(asking.end(body), 'response')) as [IncomingMessage]
  const { fingerprint256 } = (answer.socket as TLSSocket).getPeerCertificate()
  assert.equal(fingerprint256.replaceAll(':', '').toLowerCase(), engine.fingerprint)
  const said = await text(answer)
  assert.match(`${answer.statusCode}`, /^2/, said)
  return said
}

async function askUntilAnswered(engine: Engine, path: string): Promise<string> {
  for (const until = Date.now() + PATIENCE_MS; Date.now() < until;) {
    const said = await ask(engine, path).catch(() => undefined)
    if (said !== undefined) return said
    await new Promise((resolve) => setTimeout(resolve, 1_000))
  }
  return await ask(engine, path)
}

/** Runs a script in a new container, and returns the container's API path. */
async function run(engine: Engine, script: string, more: object = {}): Promise<string> {
  const Binds = ['/usr:/usr', '/srv:/srv', 'volume:/volume']
  const HostConfig = { Binds, PidMode: 'host', ...more }
  const wish = JSON.stringify({ Image: 'mycelium-tools', Cmd: ['sh', '-c', script], HostConfig })
  const { Id } = JSON.parse(await ask(engine, '/containers/create', wish)) as { Id: string }
  await ask(engine, `/containers/${Id}/start`, '')
  return `/containers/${Id}`
}

async function output(engine: Engine, script: string, more?: object): Promise<string> {
  return await ask(engine, `${await run(engine, script, more)}/logs?follow=1&stdout=1&stderr=1`)
}

async function outputOfExec(engine: Engine, container: string, script: string): Promise<string> {
  const wish = JSON.stringify({ Cmd: ['sh', '-c', script], AttachStdout: true })
  const { Id } = JSON.parse(await ask(engine, `${container}/exec`, wish)) as { Id: string }
  return await ask(engine, `/exec/${Id}/start`, '{}')
}

/** Returns the guest's rules, sorted, since a restart of the engine changes their order. */
async function firewallOf(engine: Engine): Promise<string[]> {
  const script = '/usr/sbin/iptables -S; /usr/sbin/iptables -t nat -S'
  const said = await output(engine, script, { NetworkMode: 'host', CapAdd: ['NET_ADMIN'] })
  return [...(said.match(/-[PNA] [A-Z].*/g) ?? [])].sort()
}

async function makeBlank(path: string): Promise<void> {
  await writeFile(path, '')
  await truncate(path, 256 * MEBIBYTE)
}

function makeIdentity(): string {
  const args = ['req', '-x509', '-newkey', 'ed25519', '-noenc', '-subj', '/CN=a', '-keyout', '-']
  return execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' })
}
