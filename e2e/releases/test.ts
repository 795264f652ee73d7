/**
 * Checks that this build opens the data directories of each release and finds all their data.
 * Prints TAP. If RELEASED names a directory with the full archives, it also boots their VM.
 * The long form does only that, because the short form has the rest.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'
import { prepareWireGuardProgram } from '../../packages/images/src/index.ts'
import { IS_LONG_FORM, ONLY_LONG } from '../../test-support/long-form.ts'
import {
  ARCHIVE_SETTINGS,
  callBySsh,
  callEtcd,
  count,
  knockByVpn,
  logInToPage,
  receiveAlerts,
  useVolume,
} from './clients.ts'
import { checkLibraries } from './libraries.ts'
import {
  CURRENT_PROGRAM,
  DIRECTORY,
  eventually,
  isIsolated,
  isolate,
  isRoot,
  type Network,
  withNetwork,
  WITNESS,
} from '../support/released-network.ts'
import { root } from '../../test-support/system.ts'

/** released/README.md explains each form. */
type Request =
  | { readonly to: readonly string[]; readonly has: object }
  | { readonly state: string }
  | { readonly etcd: string; readonly body: object; readonly has: object }
  | { readonly volume: string; readonly io: readonly string[] }
  | { readonly page: string; readonly body: object }
  | { readonly ssh: string; readonly has: object }
  | { readonly counter: string }
  | { readonly vpn: string; readonly knock: string }
  | { readonly alert: object }
  | { readonly joins: true }

/** A request, and the part of its response that must be as it was in the release. */
type Answer = Request & {
  /** The nodes that are asked, by the names of their data directories. */
  readonly of: readonly string[]
  /** The first response counts, because the request would repair what it finds. */
  readonly once?: true
  /** The archive in this checkout has no images and disks. */
  readonly needsImages?: true
}

/** Bounds the start of a guest, which is emulated where there is no KVM. */
const BOOT_MS_MAX = 120_000

// Nothing can be downloaded in the namespaces.
if (!isIsolated) await prepareWireGuardProgram()
const lacks = isolate() ?? false
const alerts = lacks ? [] : await receiveAlerts()

/**
 * A node drops its vote key if the key's directory is a copy, which it tells by the inode and the
 * time of birth. An update in place keeps both, so they are set to those of the unpacked directory.
 */
function adoptVoteKeys(): void {
  for (const origin of globSync(join(DIRECTORY, '*/components/consensus/*/votes-*.origin'))) {
    const [node] = readFileSync(origin, 'utf8').split(' ')
    const { ino, birthtimeNs } = statSync(origin.replace(/\.origin$/, ''), { bigint: true })
    writeFileSync(origin, `${node} ${ino} ${birthtimeNs}`)
  }
}

/** A node can write alone only if it reads the records of the witness and gets its vote. */
async function startPair(network: Network): Promise<void> {
  await network.start('2')
  await eventually('a write with the vote of the witness', () =>
    network.run('2', ['kv', 'put', 'written-later', 'alone']),
  )
  await network.start('1')
  await network.untilEitherMayFail()
}

function unpack(archive: string): void {
  execFileSync('tar', ['-C', DIRECTORY, '--no-same-owner', '-xzf', archive])
}

/** Unpacks an archive, and starts a daemon of this build for each data directory. */
async function open(network: Network, archive: string): Promise<void> {
  unpack(archive)
  adoptVoteKeys()
  const nodes = readdirSync(DIRECTORY).filter((name) => /^\d+$/.test(name))
  for (const node of nodes) network.add(node, CURRENT_PROGRAM)
  if (nodes.length === 2 && existsSync(WITNESS)) await startPair(network)
  else await Promise.all(nodes.map((node) => network.start(node)))
}

function assertHas(response: unknown, part: unknown): void {
  assert.partialDeepStrictEqual(response, part, `it is ${JSON.stringify(response)}`)
}

/** Looks into a backup of the shared state, for what no command shows. */
async function assertInState(network: Network, node: string, pattern: string): Promise<void> {
  const file = join(DIRECTORY, 'state')
  rmSync(file, { force: true })
  await network.run(node, ['kv', 'backup', file])
  assert.ok(new RegExp(pattern).test(readFileSync(file, 'latin1')), 'no record matches')
}

async function assertResponse(network: Network, node: string, request: Request): Promise<void> {
  if ('volume' in request) await useVolume(node, request.volume, request.io)
  else if ('page' in request) await logInToPage(node, request.page, request.body)
  else if ('counter' in request) assert.equal(await count(node), request.counter)
  else if ('vpn' in request) await knockByVpn(request.vpn, request.knock)
  else if ('alert' in request) assertHas(alerts, [request.alert])
  else if ('joins' in request) await network.enroll([node], CURRENT_PROGRAM)
  else if ('ssh' in request) assertHas(await callBySsh(node, request.ssh), request.has)
  else if ('etcd' in request)
    assertHas(await callEtcd(node, request.etcd, request.body), request.has)
  else if ('state' in request) await assertInState(network, node, request.state)
  else assertHas(await network.ask(node, request.to), request.has)
}

async function check(network: Network, answers: readonly Answer[]): Promise<void> {
  for (const answer of answers) {
    for (const node of answer.of) {
      const attempt = (): Promise<void> => assertResponse(network, node, answer)
      const what = `the response of node ${node} to ${JSON.stringify(answer)}`
      await (answer.once ? attempt() : eventually(what, attempt))
    }
  }
}

/** Starts a VM, and waits until a program from its disk prints to the console. */
async function boot(network: Network, vm: string): Promise<void> {
  await network.run('1', ['vm', 'start', vm])
  const attempt = async (): Promise<void> =>
    assert.match(await network.run('1', ['vm', 'console', vm]), /^time: /m)
  await eventually(`the boot of ${vm}`, attempt, BOOT_MS_MAX)
}

const whole = process.env['RELEASED']
const lacksWhole =
  whole === undefined
    ? ONLY_LONG || 'RELEASED names no folder with the whole archives'
    : !isRoot && 'only root may run a guest as somebody else'

for (const release of globSync('released/*/answers.json', { cwd: root }).map(dirname)) {
  const answers = JSON.parse(
    readFileSync(join(root, release, 'answers.json'), 'utf8'),
  ) as readonly Answer[]
  const commit = basename(release)
  const ofImages = answers.filter(({ needsImages }) => needsImages)
  const others = answers.filter(({ needsImages }) => !needsImages)
  if (!IS_LONG_FORM) {
    test(`data directories of ${commit} have all that was in them`, { skip: lacks }, () =>
      withNetwork(async (network) => {
        await open(network, join(root, release, 'data-small.tar.gz'))
        await check(network, others)
      }, ARCHIVE_SETTINGS),
    )
  }
  if (ofImages.length === 0) continue // Such a release has no larger archive.
  test(`images and disks of ${commit} too`, { skip: lacks || lacksWhole }, () =>
    withNetwork(async (network) => {
      await open(network, join(whole ?? '', commit, 'data.tar.gz'))
      await check(network, ofImages)
      await boot(network, 'keeper')
    }),
  )
}

for (const archive of IS_LONG_FORM ? [] : globSync('released/*/libraries.tar.gz', { cwd: root })) {
  test(`directories of the libraries of ${basename(dirname(archive))} too`, { skip: lacks }, () =>
    withNetwork(async () => {
      unpack(join(root, archive))
      await checkLibraries()
    }),
  )
}
