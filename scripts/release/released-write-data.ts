/**
 * Has the build of a release write the data directories that `check:data` opens. It runs once for
 * each release: see released/README.md.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { PROXY_IMAGE } from '../../packages/compose/src/core/https/proxy-backends.ts'
import { SHOP } from '../../packages/drills/src/drill/project/shop.ts'
import type { CommandResult } from '../../packages/drills/src/testing.ts'
import { sampleModule } from '../../packages/processes/src/program/samples.ts'
import {
  ARCHIVE_SETTINGS,
  callEtcd,
  count,
  ETCD_CLIENT,
  LAPTOP,
  logInToPage,
  PROCESS_PORT,
  receiveAlerts,
  RECEIVER_TOKEN,
  RECEIVER_URL,
  SSH_PORT,
  useVolume,
  VPN_ENDPOINT,
} from './released-clients.ts'
import { deployShop, exitWith, isolateWithGuests, LAN_RANGE } from './released-guests.ts'
import {
  addressOf,
  CLIENT_ADDRESS,
  DIRECTORY,
  eventually,
  type Network,
  withNetwork,
} from './released-network.ts'

const USAGE =
  'usage: node --conditions=@mycelium/source scripts/release/released-write-data.ts ' +
  'CHECKOUT ARCHIVE'
/** The full nodes of the network `garden`, with their names. */
const NAMES = { 1: 'attic', 2: 'cellar', 3: 'shed' }
const NODES = Object.keys(NAMES)
/** The only node of the network `parents`, at the other end of the bridge. */
const PARENTS = '4'
const REPOSITORY = join(DIRECTORY, 'repository')

/** Images, the disks of guests and reserved space are too large. Locks name this machine's boot. */
const EXCLUDED = ['*/images', '*/disks', '*/reserve', '*/restic-cache', '*.sock', '*/lock']

const FETCH_PROGRAMS = `
  await images.prepareFirmware('bios')
  await images.prepareProxyArchive('${PROXY_IMAGE}')
  await images.prepareAcmeScripts()
  await images.prepareWireGuardProgram()`

/** Bounds a wait for what a node does on a schedule of its own. */
const SCHEDULED_MS_MAX = 300_000

/** Runs commands on a node. None of their words has a space. */
async function type(network: Network, node: string, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) await network.run(node, line.split(' '))
}

/** Writes a file that is not part of the archive, and returns its path. */
function scratchFile(name: string, content: string | Uint8Array): string {
  writeFileSync(join(DIRECTORY, name), content, { mode: 0o600 })
  return join(DIRECTORY, name)
}

async function writeKeys(network: Network): Promise<void> {
  await network.run('1', ['kv', 'put', 'greeting', 'hello'])
  await network.run('1', ['etcd', 'admit', 'app', ETCD_CLIENT])
  const call = async (method: string, body: object): Promise<void> => {
    const response = await callEtcd('1', method, body)
    assert.partialDeepStrictEqual(response, { header: {} })
  }
  await eventually('the etcd API', () => call('kv/range', { key: btoa('/') }))
  await call('kv/put', { key: btoa('/changed'), value: btoa('first') })
  await call('kv/put', { key: btoa('/changed'), value: btoa('second') })
  await call('kv/put', { key: btoa('/deleted'), value: btoa('gone') })
  await call('kv/put', { key: btoa('/changed'), value: btoa('third') })
  await call('kv/deleterange', { key: btoa('/deleted') })
  await call('lease/grant', { ID: '7', TTL: '1000000000' })
  await call('kv/put', { key: btoa('/leased'), value: btoa('held'), lease: '7' })
  await call('kv/compaction', { revision: '3' })
}

async function writeSettings(network: Network): Promise<void> {
  for (const [node, name] of Object.entries(NAMES)) {
    const self = await network.ask<CommandResult<'identity.show'>>(node, ['identity', 'show'])
    await type(network, '1', `node set ${self.node} --name ${name}`)
  }
  await type(
    network,
    '1',
    'node set cellar --label ssd',
    `service register printer --endpoint ${CLIENT_ADDRESS}:631`,
    'config set alertDelaySeconds 2 --try-seconds 600',
    `config set sshPort ${SSH_PORT} --on ssd --try-seconds 600`,
  )
}

/** To propose what is already open approves it, and two of three nodes decide. */
async function writeDecisions(network: Network): Promise<void> {
  for (const node of ['1', '2']) await type(network, node, 'propose policy volumes.copies 2')
  await eventually('the decision', async () => {
    assert.match(await network.run('1', ['decisions']), /volumes\.copies\W+2/)
  })
}

/** An invitation expires after a day, so the archive has the login that was made with it. */
async function writePeople(network: Network): Promise<void> {
  const ask = <Result>(line: string): Promise<Result> => network.ask<Result>('1', line.split(' '))
  const save = (name: string, text: string): void => writeFileSync(join(LAPTOP, name), text)
  mkdirSync(LAPTOP)
  await type(network, '1', 'namespace create store --memory 8g --disk 200g --projects 5')
  const person = 'person add ann --grant store=admin --grant network=read'
  const invitation = await network.run('1', person.split(' '))
  await eventually('the login', () =>
    network.run('1', ['login', '--name', 'ann', '--token-file', '-'], invitation),
  )
  const key = 'key create ci --grant store=operate --ttl 3650d'
  save('api-key', await network.run('1', key.split(' ')))
  save('ca.crt', await network.run('1', ['https', 'ca']))
  const sshKey = join(LAPTOP, 'id_ed25519')
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'ann', '-f', sshKey])
  await type(network, '1', 'page on', 'ssh on', `ssh add ann ${sshKey}.pub --label laptop`)
  const { knownHosts } = await ask<{ knownHosts: string }>('ssh')
  save('known_hosts', `${knownHosts.replace(/^\S+/, 'garden')}\n`)
  const { code } = await ask<{ code: string }>('page invite ann')
  await logInToPage('1', 'code', { code, name: 'ann', password: 'password of ann' })
}

/** The first 4 KiB of each volume hold 1 in its snapshot, 3 in its backup, and 4 in the end. */
async function writeVolumes(network: Network): Promise<void> {
  const volumes = { plain: '--require attic --require cellar', secret: '--encrypt' }
  for (const [name, options] of Object.entries(volumes)) {
    await type(network, '1', `volume create ${name} --size 8M --copies 2 ${options}`)
    await useVolume('1', name, ['write -P 1 0 4k', 'write -P 2 5M 8k', 'flush'])
    await type(network, '1', `snapshot take ${name} first`)
    await useVolume('1', name, ['write -P 3 0 4k', 'flush'])
  }
  await writeBackups(network)
  for (const name of Object.keys(volumes)) await useVolume('1', name, ['write -P 4 0 4k', 'flush'])
}

/** The schedule is paused, so that no large guest is saved, and no reader finds a run due. */
async function writeBackups(network: Network): Promise<void> {
  mkdirSync(REPOSITORY)
  const schedule = '--at 04:30 --time-zone Europe/Berlin --keep-days 3 --keep-weeks 2'
  await type(network, '1', `backup to ${REPOSITORY} ${schedule}`, 'backup run', 'backup pause')
}

async function writeProcess(network: Network): Promise<void> {
  const module = scratchFile('counter.wasm', await sampleModule('counter'))
  const options = `--listen 0.0.0.0:${PROCESS_PORT} --everywhere --memory 16m`
  await type(network, '1', `process run ${module} ${options}`)
  for (const node of NODES) await eventually('a count', () => count(node))
}

/** The counter has 3 in its snapshot, and two further inputs in its log. */
async function finishProcess(): Promise<void> {
  const haveSnapshots = async (): Promise<void> => {
    const pattern = (node: string): string => join(DIRECTORY, node, '*/processes/**/snapshot-*-*')
    for (const node of NODES)
      assert.ok(globSync(pattern(node)).some((path) => /-[0-9a-f]{64}$/.test(path)))
  }
  await eventually('a snapshot of the process', haveSnapshots, SCHEDULED_MS_MAX)
  assert.deepEqual([await count('1'), await count('2')], ['count 4', 'count 5'])
}

/** Makes the smallest disk that `image import` accepts. Its guest never has to work. */
function makeBlankSystem(): string {
  const [tree, disk] = [join(DIRECTORY, 'blank'), join(DIRECTORY, 'blank.raw')]
  mkdirSync(join(tree, 'sbin'), { recursive: true })
  writeFileSync(join(tree, 'sbin/init'), '#!/bin/sh\n', { mode: 0o755 })
  execFileSync('mkfs.ext4', ['-q', '-d', tree, disk, '4M'])
  return disk
}

/** These are definitions of versions 10, 8 and 7. The guest of the project has version 9. */
async function writeVms(network: Network): Promise<void> {
  const disk = makeBlankSystem()
  const small = '--memory 128 --survive disk'
  await type(
    network,
    '1',
    `image import blank ${disk} --format raw`,
    `image import loader ${disk} --boot bios`,
    `vm create office --image loader ${small} --disk-bus sata --nic e1000 --shutdown-timeout 90`,
    'vm stop office --force',
    `vm create on-volume --image blank ${small} --no-network`,
    'vm stop on-volume',
    'snapshot take on-volume installed',
    'clone on-volume copy',
    'vm stop copy',
    'vm rules on-volume --require attic --require cellar --prefer ssd',
  )
}

async function writeProject(network: Network): Promise<void> {
  await type(network, '1', `lan range ${LAN_RANGE}`, 'network create data --namespace store')
  mkdirSync(join(DIRECTORY, SHOP))
  const member = {
    services: { db: { networks: ['default', 'data'] } },
    networks: { data: { external: true } },
  }
  scratchFile(join(SHOP, 'compose.override.yaml'), JSON.stringify(member))
  const options = '--namespace store --https web:80 --memory 512 --standbys 0'
  await deployShop(network, '1', 1, options.split(' '))
  await type(network, '1', `stop ${SHOP}`, `vm protect ${SHOP} --standbys 1`)
}

/** The domain comes after the project, which would otherwise ask for a certificate by ACME. */
async function writeSecrets(network: Network): Promise<void> {
  const password = scratchFile('password', 'password of the share')
  const credentials = scratchFile('dns.env', 'CF_Token=token-of-the-provider')
  const server = `https://${CLIENT_ADDRESS}/directory`
  await type(
    network,
    '1',
    `share add papers smb://${CLIENT_ADDRESS}/papers --user ann --password-file ${password}`,
    `domain set example.org --dns cf --env-file ${credentials} --acme-server ${server}`,
    `vpn enable --endpoint ${VPN_ENDPOINT}`,
    `vpn add ann phone --file ${join(LAPTOP, 'vpn.conf')}`,
  )
}

async function writeBridge(network: Network, program: string): Promise<void> {
  network.add(PARENTS, program)
  await type(network, PARENTS, 'init --name parents')
  await network.start(PARENTS)
  const invite = `bridge invite garden --at ${addressOf(PARENTS)}:7753 --kind full`
  const token = await eventually('the invitation', () => network.run(PARENTS, invite.split(' ')))
  await network.run('1', ['bridge', 'accept', 'parents', '--token-file', '-'], token)
  await type(
    network,
    PARENTS,
    'bridge export garden commands --grant network=read',
    'bridge export garden backups --size 1G',
  )
  await type(network, '1', `bridge export parents ${SHOP}:80 --as web --mbit 20`)
  await eventually('an import', () => type(network, '1', 'bridge import parents commands'))
  await eventually('an import', () =>
    type(network, PARENTS, 'bridge import garden web --listen 127.0.0.1:8000'),
  )
}

/** The other end of the bridge fails, so the archive has an alert that is not over. */
async function writeAlert(network: Network): Promise<void> {
  await receiveAlerts()
  const token = scratchFile('receiver-token', RECEIVER_TOKEN)
  await type(network, '1', `alert add webhook ${RECEIVER_URL} --token-file ${token}`)
  await network.stop(PARENTS, 'SIGKILL')
  const isOpen = async (): Promise<void> =>
    assert.match(await network.run('1', ['alert', 'list']), /parents/)
  await eventually('the alert', isOpen, SCHEDULED_MS_MAX)
}

async function untilVolumesAreHealthy(network: Network): Promise<void> {
  await eventually('healthy volumes', async () => {
    const { volumes } = await network.ask<CommandResult<'volume.list'>>('1', ['volume', 'list'])
    assert.deepEqual(new Set(volumes.map(({ state }) => state)), new Set(['healthy']))
  })
}

function pack(archive: string): void {
  execFileSync('tar', [
    ...['--create', '--file', archive, '--use-compress-program', 'gzip -9n', '--sparse'],
    ...['--sort=name', '--numeric-owner', '--directory', DIRECTORY],
    ...EXCLUDED.map((pattern) => `--exclude=${pattern}`),
    ...[...NODES, PARENTS, 'config', 'etcd-client', 'laptop', 'repository', 'witness'],
  ])
}

const [checkout, archive] = process.argv.slice(2)
if (checkout === undefined || archive === undefined) exitWith(2, USAGE)
if (existsSync(archive))
  exitWith(2, `${archive} exists: the data of a release is written only once`)
const program = isolateWithGuests(checkout, FETCH_PROGRAMS)
await withNetwork(async (network) => {
  await network.enroll(['1'], program)
  // Node 1 has the keys in its log. The others join later, and so have them in a snapshot.
  await writeKeys(network)
  await network.enroll(['2'], program)
  // With three voters the witness has no vote. It holds their seed files.
  await network.addWitness()
  await network.enroll(['3'], program)
  await writeSettings(network)
  await writeDecisions(network)
  await writePeople(network)
  await writeVolumes(network)
  await writeProcess(network)
  await writeProject(network)
  await writeVms(network)
  await writeSecrets(network)
  await writeBridge(network, program)
  await writeAlert(network)
  await untilVolumesAreHealthy(network)
  await finishProcess()
  await Promise.all(NODES.map((node) => network.stop(node, 'SIGKILL')))
  pack(resolve(archive))
}, ARCHIVE_SETTINGS)
