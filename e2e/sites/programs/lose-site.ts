/**
 * usage: lose-site.ts BUNDLE FOLDER vm|project SECONDS, as the first process of a PID and a network
 * namespace
 *
 * Runs a guest with `--survive disk` in three sites that are 120 ms apart. The links lose 1 % of
 * their frames for SECONDS, which must cause no takeover. Then the guest's site loses power.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { configureNodes, createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { makeShellDisk } from '../../support/shell-disk.ts'

const [bundle = '', folder = '', kind = '', seconds = ''] = process.argv.slice(2)
process.argv[1] = bundle
const { signal } = new AbortController()
const WAIT_MS_MAX = 300_000
const POLL_INTERVAL_MS = 2_000
const REPORT = '/dev/shm/report'
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

/** It counts the unbroken rows that it finds, and reports each further row once it is flushed. */
const WRITER = `row=0; : >> $ROWS
while read next && [ "$next" = $((row + 1)) ]; do row=$next; done < $ROWS
echo "found $row rows"
while sleep 0.5; do row=$((row + 1)); echo $row >> $ROWS
sync $ROWS && echo "flushed $row rows"; done`

const wire = await createWire(4, signal, { delayMs: 60, megabits: 1_000, sites: [0, 0, 1, 2] })
assert(wire.changeLine, wire.description)
await configureNodes(folder, { surviveSiteLoss: true })
const nodes = ['ann', 'bob', 'cat', 'dan'].map((name, at) => {
  const args = ['--node-name', name]
  return new DrillNode({ name, place: wire.places[at]!, folder, signal, args })
})
const [ann, bob, cat, dan] = nodes as [DrillNode, DrillNode, DrillNode, DrillNode]
const formation = new Formation({ signal, progress: note }, { nodes, slack: 3 })
const nameOf = (id: string | undefined) => nodes.find((one) => one.id === id)?.name

async function run(node: DrillNode, line: string): Promise<string> {
  const said = await node.type(line.split(' '))
  note(`${node.name}$ mycelium ${line}\n${said}`)
  return said
}

/** Errors are retried, since the leader may have been in the lost site. */
async function until(what: string, read: () => Promise<string>, wanted: RegExp): Promise<string> {
  let text = ''
  const lack = async (): Promise<string | undefined> => {
    text = await read().catch(String)
    return wanted.test(text) ? undefined : text
  }
  note(`${what} after ${await formation.wait(lack, what, WAIT_MS_MAX)} ms: ${text.slice(-300)}`)
  return text
}

const sitesOn = (node: DrillNode) => async () => {
  const { members } = await node.command('status', {})
  return members
    .map(({ name, site }) => `${name} ${site}`)
    .sort()
    .join()
}
const verdictOn = (node: DrillNode) => async () => (await node.command('overview.show', {})).verdict
const vmOn = async (node: DrillNode, name: string) => (await node.command('vm.show', { name })).vm

async function voters(): Promise<string> {
  const { members } = await ann.command('members.list', {})
  return members
    .flatMap(({ node, role }) => (role === 'learner' ? [] : nameOf(node)))
    .sort()
    .join()
}

async function protection(node: DrillNode, name: string): Promise<string> {
  const vm = await vmOn(node, name)
  return `on ${nameOf(vm.node)}, in sync ${vm.protectedBy.map(nameOf).join()}: ${vm.message}`
}

async function formSites(): Promise<void> {
  await ann.found('garden')
  ann.up()
  await formation.waitReady([ann])
  for (const node of [bob, cat, dan]) {
    // A handshake has a deadline, which a busy machine may miss.
    const enter = async (): Promise<string> => {
      await node.join((await ann.command('token.create', {})).token)
      return 'joined'
    }
    await until(node.name, enter, /^joined$/)
    node.up()
  }
  await formation.waitReady(nodes)
  const measured = /^ann near-ann,bob near-ann,cat near-cat,dan near-dan$/
  for (const node of nodes) await until('measured sites', sitesOn(node), measured)
  await until('a voter in each site', voters, /^(?:ann|bob),cat,dan$/)
  await run(ann, 'node set bob --label site-home')
  await until('a named site', sitesOn(ann), /^ann home,bob home,cat near-cat,/)
  await until('the verdict', verdictOn(ann), /Any one site may fail\.$/)
}

async function checkPlans(): Promise<void> {
  const plan = async (wishes: object): Promise<string> => {
    const asked = { name: 'planned', image: 'redis', network: false, ...wishes }
    const { hosts, siteDelay } = await ann.command('vm.plan', asked)
    return `${hosts.map(nameOf).join()}: ${siteDelay}`
  }
  const far = /^ann,(?:cat|dan): each response waits at least 1[2-5]\d ms longer/
  const spread = { rules: { prefer: [ann.id], sites: 'spread' } }
  await until('a standby elsewhere', () => plan(spread), far)
  await until('a standby nearby', () => plan({}), /^(?:ann,bob|bob,ann): undefined$/)
}

async function deploy(): Promise<void> {
  const options = '--survive disk --prefer ann --avoid dan'
  if (kind === 'vm') {
    const disk = makeShellDisk(folder, `#!/bin/sh\nROWS=/rows\n${WRITER}`)
    await run(ann, `image import rows ${disk} --format raw`)
    await run(ann, `vm create shop --image rows --memory 96 --no-network ${options}`)
    return
  }
  const { archivePath, tag } = await prepareContainerArchive('busybox')
  const db = {
    ...{ image: tag, restart: 'always', network_mode: 'none', volumes: ['data:/data'] },
    environment: { ROWS: '/data/rows' },
    // The engine's log is not flushed, and may be unreadable after a power failure.
    command: ['sh', '-c', `exec > ${REPORT}; ${WRITER}`.replaceAll('$', '$$$$')],
  }
  const project = join(folder, 'shop')
  mkdirSync(project)
  const model = { services: { db }, volumes: { data: {} } }
  writeFileSync(join(project, 'compose.yaml'), JSON.stringify(model))
  const line = `deploy ${project} --archive ${archivePath} --disk 256m --memory 512 --cpus 1`
  assert.match(await run(ann, `${line} ${options} --plan`), /each disk write waits at least 1\d\d/)
  await run(ann, `${line} ${options} -y`)
}

async function outputOn(node: DrillNode): Promise<string> {
  if (kind === 'project') return await node.type(['exec', 'shop', 'db', 'cat', REPORT])
  return (await node.command('vm.console', { name: 'shop' })).lines.join('\n')
}

function lastCount(word: string, output: string): number {
  return Number([...output.matchAll(new RegExp(`${word} (\\d+) rows`, 'g'))].at(-1)?.[1])
}

/** A guest with replicated memory joins in, because its standby decides fastest to take over. */
async function endureLoss(): Promise<void> {
  const options = '--memory 96 --no-network --prefer ann --avoid cat --sites spread'
  await run(ann, `vm create cache --image redis ${options}`)
  await until('a memory standby', () => protection(ann, 'cache'), /^on ann, in sync dan:/)
  const look = () => Promise.all([vmOn(ann, 'shop'), vmOn(ann, 'cache')])
  const epochsOf = (vms: Awaited<ReturnType<typeof look>>) => vms.map(({ epoch }) => epoch)
  const epochs = epochsOf(await look())
  const elections = await formation.probeElections()
  const rows = lastCount('flushed', await outputOn(ann))
  await wire.changeLine?.({ lossPercent: 1 })
  let [polls, unprotected] = [0, 0]
  for (const end = performance.now() + 1_000 * Number(seconds); performance.now() < end; polls++) {
    await setTimeout(POLL_INTERVAL_MS)
    const vms = await look()
    assert.deepEqual(epochsOf(vms), epochs, `a false takeover: ${JSON.stringify(vms)}`)
    if (vms.some(({ protectedBy }) => protectedBy.length === 0)) unprotected++
  }
  const elected = (await formation.probeElections()) - elections
  const written = lastCount('flushed', await outputOn(ann)) - rows
  note(
    `no takeover in ${seconds} s with 1 % loss: ${written} rows, a standby missing in ` +
      `${unprotected} of ${polls} polls, ${elected} elections`,
  )
  assert(written > 0)
  await run(ann, 'vm stop cache')
}

async function loseHome(): Promise<void> {
  await until('a replica elsewhere', () => protection(ann, 'shop'), /^on ann, in sync cat:/)
  await until('the verdict', verdictOn(ann), /Any one site may fail\.$/)
  await ann.type(['kv', 'put', 'before', 'the fire'])
  // The power fails as soon as a row is reported, while its data could still be on its way.
  const seen = lastCount('flushed', await outputOn(ann))
  let flushed = seen
  while (flushed === seen) flushed = lastCount('flushed', await outputOn(ann))
  await Promise.all([ann.pullPlug(), bob.pullPlug()])
  await until(
    'a write',
    () => dan.type(['kv', 'put', 'after', 'the fire']).then(() => 'ok'),
    /^ok$/,
  )
  assert.match(await run(cat, 'kv get before'), /the fire/)
  await until('the takeover', () => protection(cat, 'shop'), /^on cat,/)
  const output = await until('a boot', () => outputOn(cat), /found [1-9]\d* rows[^]*flushed/)
  const found = lastCount('found', output)
  assert(found >= flushed, `${flushed} rows were flushed, and ${found} are there`)
  note(`all ${flushed} flushed rows are there`)
  await until('the verdict', verdictOn(dan), /No further site may fail\.$/)
}

try {
  await formSites()
  await checkPlans()
  await deploy()
  await until('rows', () => outputOn(ann), /flushed 3 rows/)
  assert.match((await vmOn(ann, 'shop')).siteDelay ?? '', /from the site home to near-cat$/)
  if (Number(seconds) > 0) await endureLoss()
  await loseHome()
} catch (error) {
  for (const { name, logLines } of nodes) console.log(`${name}:\n${logLines.slice(-25).join('\n')}`)
  throw error
}
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
