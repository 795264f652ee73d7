/**
 * Has the build of a release write the archives that `check:data` opens. It runs once for each
 * release, and writes the formats that the former one lacks: see released/README.md.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SHOP } from '../../components/drills/src/drill/project/shop.ts'
import type { CommandResult } from '../../components/drills/src/testing.ts'
import { GitServer } from '../../test-support/git-server.ts'
import { ARCHIVE_SETTINGS, LAPTOP, logInToPage } from './clients.ts'
import { deployShop, exitWith, isolateWithGuests, LAN_RANGE } from '../support/released-guests.ts'
import { LIBRARY_FOLDERS, writeLibraries } from './libraries.ts'
import {
  CLIENT_ADDRESS,
  DIRECTORY,
  EDGE,
  EDGE_ADDRESS,
  eventually,
  type Network,
  withNetwork,
} from '../support/released-network.ts'

const USAGE = 'usage: npm run release:data -- CHECKOUT FOLDER'
/** The full nodes of the network `garden`, with their names. The last one is revoked. */
const NAMES = { 1: 'attic', 2: 'cellar', 3: 'shed', 4: 'garage' }
const NODES = ['1', '2', '3']
const REPOSITORY = join(DIRECTORY, 'repository')
/** So many VMs with the most rows of ports make the LAN's plan too large for plain JSON. */
const [PUBLISHERS, PORT_ROWS] = [14, 64]

/** Images, the disks of guests and reserved space are too large. Locks name this machine's boot. */
const EXCLUDED = [
  '*/images',
  '*/disks',
  '*/reserve',
  '*/restic-cache',
  '*.sock',
  '*/lock',
  '*/lock.held',
]

const FETCH_PROGRAMS = "await images.prepareFirmware('bios')"

/** Runs commands on a node. None of their words has a space. */
async function type(network: Network, node: string, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) await network.run(node, line.split(' '))
}

/** Writes a file that is not part of the archive, and returns its path. */
function scratchFile(name: string, content: string | Uint8Array): string {
  writeFileSync(join(DIRECTORY, name), content, { mode: 0o600 })
  return join(DIRECTORY, name)
}

async function writeNames(network: Network): Promise<void> {
  for (const [node, name] of Object.entries(NAMES)) {
    const self = await network.ask<CommandResult<'identity.show'>>(node, ['identity', 'show'])
    await eventually('a name', () => type(network, '1', `node set ${self.node} --name ${name}`))
  }
}

/** The audit log of that node then has entries by two keys. */
async function replaceKey(network: Network): Promise<void> {
  await type(network, '1', 'drain shed')
  await type(network, '3', 'node replace-key')
  await network.stop('3', 'SIGTERM')
  await network.start('3')
  await eventually('the new id', async () => {
    const { members } = await network.ask<CommandResult<'nodes'>>('3', ['nodes'])
    assert.partialDeepStrictEqual(members, [{ isSelf: true, name: 'shed' }])
    assert.equal(members.length, Object.keys(NAMES).length)
  })
}

/** The CA is replaced, which leaves a login to renew. An invitation would expire after a day. */
async function writePeople(network: Network): Promise<void> {
  const run = (line: string): Promise<string> => network.run('1', line.split(' '))
  mkdirSync(LAPTOP)
  await run('namespace create store --memory 8g --disk 200g --projects 5')
  await run('namespace set store --tasks 4 --lan')
  await run('person add bob --grant network=read')
  await run('ca replace --yes')
  const invitation = await run('person add ann --grant store=admin --grant network=read')
  await eventually('the login', () =>
    network.run('1', ['login', '--name', 'ann', '--token-file', '-'], invitation),
  )
  writeFileSync(join(LAPTOP, 'ca.crt'), await run('ca --pem'))
  await run('page on')
  const { code } = JSON.parse(await run('page invite ann -o json')) as { readonly code: string }
  await eventually('a password', () =>
    logInToPage('1', 'code', { code, name: 'ann', password: 'password of ann' }),
  )
}

/** A revocation leaves the node's name, and notes which secrets it has had. */
async function writeRevocation(network: Network): Promise<void> {
  const password = scratchFile('password', 'password of the share')
  mkdirSync(REPOSITORY)
  await type(
    network,
    '1',
    `share add papers smb://${CLIENT_ADDRESS}/papers --user ann --password-file ${password}`,
    `backup to ${REPOSITORY}`,
    'backup run',
    'backup pause',
    'revoke garage',
  )
  await network.stop('4', 'SIGKILL')
}

/** Makes the smallest disk that `image import` accepts. Its guest never has to work. */
function makeBlankSystem(): string {
  const [tree, disk] = [join(DIRECTORY, 'blank'), join(DIRECTORY, 'blank.raw')]
  mkdirSync(join(tree, 'sbin'), { recursive: true })
  writeFileSync(join(tree, 'sbin/init'), '#!/bin/sh\n', { mode: 0o755 })
  execFileSync('mkfs.ext4', ['-q', '-d', tree, disk, '4M'])
  return disk
}

/** The first has a definition of version 11. Together they have a LAN plan of version 4. */
async function writeVms(network: Network): Promise<void> {
  const disk = makeBlankSystem()
  const userData = scratchFile('user-data', '#cloud-config\nhostname: office\n')
  await type(
    network,
    '1',
    `image import blank ${disk} --format raw`,
    `image import loader ${disk} --boot bios`,
    `vm create office --image loader --memory 128 --cloud-init ${userData} --sites one`,
    'vm stop office --force',
  )
  for (let index = 0; index < PUBLISHERS; index++) {
    const name = `ports-${index}`
    const ports = Array.from({ length: PORT_ROWS }, (_, row) => 20_000 + 200 * index + 2 * row)
    const rows = ports.map((port) => `-p 127.0.0.1:${port}:${port}`).join(' ')
    await type(
      network,
      '1',
      `vm create ${name} --image blank --memory 64 --standbys 0`,
      `vm stop ${name}`,
      `lan publish ${name} --shared ${rows}`,
    )
  }
}

/** The project follows a repository with a deploy key. Its guest has a definition of version 12. */
async function writeProject(network: Network): Promise<void> {
  using server = await GitServer.start(CLIENT_ADDRESS)
  await type(network, '1', `lan range ${LAN_RANGE}`)
  // A deploy from a repository takes no archive of images, so this one loads them.
  const options = '--namespace store --lan-device --memory 512 --standbys 0 --yes'
  await deployShop(network, '1', 1, options.split(' '))
  const folder = join(DIRECTORY, SHOP)
  const files = ['compose.yaml', 'site/index.html']
  server.commit(Object.fromEntries(files.map((name) => [name, readFileSync(join(folder, name))])))
  await type(
    network,
    '1',
    `deploy --git ${server.sshUrl} --git-key ${server.keyFile} --follow --namespace store --yes`,
    `stop ${SHOP}`,
    `update ${SHOP} --schedule 03:00-05:00 --day sun --time-zone Europe/Berlin`,
    'update --all --schedule 01:00-02:00 --time-zone Europe/Berlin',
    `task grant ${SHOP}`,
    'task grant pods/jobs --namespace store',
  )
}

async function writeEdge(network: Network, program: string): Promise<void> {
  const token = await network.run('1', ['edge', 'add', EDGE_ADDRESS])
  network.add(EDGE, program)
  await network.run(EDGE, ['edge', 'enable', '--token-file', '-'], token)
  await network.start(EDGE)
  for (const node of NODES) {
    await eventually('the edge', async () =>
      assert.partialDeepStrictEqual(await network.ask(node, ['edge', 'show']), {
        edge: { isRelaying: true },
      }),
    )
  }
}

function pack(archive: string, folders: readonly string[]): void {
  execFileSync('tar', [
    ...['--create', '--file', archive, '--use-compress-program', 'gzip -9n', '--sparse'],
    ...['--sort=name', '--numeric-owner', '--directory', DIRECTORY],
    ...EXCLUDED.map((pattern) => `--exclude=${pattern}`),
    ...folders,
  ])
}

const [checkout, folder] = process.argv.slice(2)
if (checkout === undefined || folder === undefined) exitWith(2, USAGE)
const [daemons, libraries] = [
  resolve(folder, 'data-small.tar.gz'),
  resolve(folder, 'libraries.tar.gz'),
]
const program = isolateWithGuests(checkout, FETCH_PROGRAMS)
// The data of a release is written only once.
if (!existsSync(libraries))
  await withNetwork(() => writeLibraries(checkout, () => pack(libraries, LIBRARY_FOLDERS)))
if (!existsSync(daemons)) {
  await withNetwork(async (network) => {
    await network.enroll(Object.keys(NAMES), program)
    await writeNames(network)
    await replaceKey(network)
    await writePeople(network)
    await writeRevocation(network)
    await writeEdge(network, program)
    await writeProject(network)
    await writeVms(network)
    await Promise.all([...NODES, EDGE].map((node) => network.stop(node, 'SIGKILL')))
    pack(daemons, [...NODES, EDGE, 'config', 'laptop', 'repository'])
  }, ARCHIVE_SETTINGS)
}
