/**
 * usage: stock-debian.ts BUNDLE FOLDER FIRMWARE BUS CARD DISK QEMU, as the first process of a PID
 * and a network namespace
 *
 * Runs the stock Debian on DISK through deaths, a move, a power cut and orderly stops. One of its
 * two hosts has the QEMU of the directory QEMU. The SSH client is on the gateway's machine.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { SshClient } from '@mycelium/test-support/ssh-client'

const [bundle = '', folder = '', firmware, bus, card, disk, qemu] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
/** The variant with UEFI has the repetitions. In the other, each QEMU takes over once. */
const DEATHS = firmware === 'uefi' ? 10 : 2
const [ROUTER, ADDRESS] = ['10.77.0.1', '10.77.0.9']
/** An emulated boot under checkpoints takes minutes on a busy machine. */
const WAIT_MS_MAX = 1_800_000
const CLOCK_ERROR_MS_MAX = 1_000
const SECRET = 'a-secret-in-the-user-data'
/** The first three settings save CPU time. */
const USER_DATA = `#cloud-config
ssh_genkeytypes: [ed25519]
cloud_config_modules: []
cloud_final_modules: []
write_files: [{ path: /etc/given, content: ${SECRET} }]
`
/** Appends and flushes each line of its input, and answers with the time at which it came. */
const WRITER = `import os, sys, time
file = os.open("lines", os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_SYNC)
for line in sys.stdin:
  now = time.time()
  os.write(file, line.encode())
  print(line.strip(), round(now * 1000), flush=True)`

const { signal } = new AbortController()
const { places } = await createWire(3, signal)
const kinds = [{}, { programFolder: qemu }, { args: ['--gateway', `${ROUTER}/24`, '--no-vms'] }]
const nodes = places.map(
  (place, at) => new DrillNode({ name: `node-${at + 1}`, place, folder, signal, ...kinds[at] }),
)
const [gateway, { prefix }] = [nodes[2]!, places[2]!]
const formation = new Formation({ signal, progress: note }, { nodes, slack: 3 })
const client = new SshClient(join(folder, 'client'), { knownHosts: `[${ADDRESS}]:22`, prefix })
// The host key of the first boot must last.
const SSH = 'ssh -o LogLevel=error -o StrictHostKeyChecking=accept-new debian@garden'
const inGuest = (line: string): Promise<string> => client.run(`${SSH} '${line}'`)
const run = (line: string, at = gateway): Promise<string> => at.type(line.split(' '))
const until = (what: string, look: () => Promise<string | undefined>) =>
  formation.wait(() => look().catch(String), what, WAIT_MS_MAX / 3)

/** Waits until any machine may fail, and returns the one that runs the guest. */
async function protectedHost(): Promise<DrillNode> {
  let host: DrillNode | undefined
  await formation.waitVoters()
  await until('protection', async () => {
    const { vm } = await gateway.command('vm.show', { name: 'box' })
    host = nodes.find(({ id }) => id === vm.node)
    return vm.isProtected ? undefined : vm.message
  })
  return host!
}

const boots = new Set<string>()
/** Waits until a new boot has got the time by NTP. Returns what its `fsck` has printed. */
async function nextBoot(): Promise<string> {
  const ready = 'test -e /run/systemd/timesync/synchronized'
  await until('a boot', async () => {
    const id = await inGuest(
      `until ${ready}; do sleep 2; done; cat /proc/sys/kernel/random/boot_id`,
    )
    if (!/^[\da-f-]{36}\n$/.test(id) || boots.has(id)) return id
    note(`boot ${boots.add(id).size}`)
    return undefined
  })
  return await inGuest('sudo cat /run/initramfs/fsck.log')
}

/** Asserts that a full check has repaired nothing. Replaying the journal is no repair. */
function assertClean(log: string, { wasCut }: { readonly wasCut: boolean }): void {
  assert.match(log, /Pass 5.*\d+\/\d+ files/s)
  assert.equal(log.includes('recovering journal'), wasCut, log)
  // ext4 does not journal the two totals in its superblock.
  const totals = /Free (?:blocks|inodes) count wrong \(\d+, counted=\d+\)\.\s+Fix\? yes/g
  assert(!/\? yes|status code [^1]/.test(log.replaceAll(totals, '')), log)
}

/** One SSH connection that writes numbered lines, each when the last one is flushed. */
class Writer {
  count = 0
  /** The bounds of the clock's error that the lines since the last check give, in milliseconds. */
  #error = { least: -Infinity, most: Infinity }
  readonly #child = spawn('env', [...prefix, ...SSH.split(' '), `python3 -c '${WRITER}'`], {
    env: client.env,
    stdio: ['pipe', 'pipe', 'inherit'],
  })

  constructor() {
    const { stdin, stdout } = this.#child
    this.#child.on('exit', () => assert(this.#child.killed, 'the SSH connection has ended'))
    let sentAt = Date.now()
    stdin.write('1\n')
    createInterface({ input: stdout }).on('line', (line) => {
      const [number, time = NaN] = line.split(' ').map(Number)
      assert.equal(number, ++this.count)
      const least = Math.max(this.#error.least, time - Date.now())
      this.#error = { least, most: Math.min(this.#error.most, time - sentAt) }
      sentAt = Date.now()
      if (!this.#child.killed) stdin.write(`${number + 1}\n`)
    })
  }

  /** Waits for more lines, and checks the times of all lines since the last call. */
  async check(after: string): Promise<void> {
    const wanted = this.count + 20
    await until('lines', () => Promise.resolve(this.count < wanted ? 'too few' : undefined))
    const { least, most } = this.#error
    this.#error = { least: -Infinity, most: Infinity }
    note(`${after}: ${this.count} lines, and the clock is off by ${least} to ${most} ms`)
    assert(least < CLOCK_ERROR_MS_MAX && most > -CLOCK_ERROR_MS_MAX, 'the clock is wrong')
  }

  stop(): void {
    this.#child.kill()
  }
}

/** Adds a boot entry that is named after the present host, and is never booted. */
async function writeVariable(): Promise<void> {
  const { name } = await protectedHost()
  if (firmware !== 'uefi') return
  const device = bus === 'sata' ? '/dev/sda' : '/dev/vda'
  assert.equal(await inGuest(`sudo efibootmgr -q -C -d ${device} -p 2 -L ${name}`), '')
}

await formation.form()
await nodes[0]!.type(`image import debian ${disk} --format raw --boot ${firmware}`.split(' '))
writeFileSync(join(folder, 'user-data'), USER_DATA)
const create = [
  `vm create box --image debian --memory 384 --disk-bus ${bus} --nic ${card} --address ${ADDRESS}`,
  `--cloud-init ${join(folder, 'user-data')} --ssh-key ${client.key}.pub`,
  '--standbys 0 --ttl 4000 --shutdown-timeout 480',
]
assert.match(await nodes[0]!.type(create.join(' ').split(' ')), /ssh USER@10.77.0.9$/m)
await nextBoot()
const settings = await inGuest('hostname; ip route; cat /run/systemd/resolve/resolv.conf')
for (const line of ['box\n', `default via ${ROUTER}`, `nameserver ${ROUTER}`])
  assert(settings.includes(line), settings)

assert.equal(await inGuest('cat /etc/given'), SECRET)
// cloud-init would double the time of each further boot.
assert.equal(await inGuest('sudo touch /etc/cloud/cloud-init.disabled'), '')
await run('vm protect box --standbys 1')

const writer = new Writer()
await writer.check('the start')
for (let death = 1; death <= DEATHS; death++) {
  const host = await protectedHost()
  await host.pullPlug()
  await writer.check(`death ${death}, of ${host.name}`)
  await host.restorePower()
}
// Each host writes a variable, so the next boot finds one that another host has written.
await writeVariable()
note(await run('vm verify box', await protectedHost()))
await run('vm migrate box')
await writer.check('the move')
await writeVariable()
note(await run('vm verify box', await protectedHost()))
await writer.check('the comparison')

for (const node of nodes) node.freezeMachine(true)
writer.stop()
await Promise.all(nodes.map((node) => node.pullPlug()))
await Promise.all(nodes.map((node) => node.restorePower()))
assertClean(await nextBoot(), { wasCut: true })
const lines = (await inGuest('cat lines')).trimEnd().split('\n')
assert(lines.length >= writer.count, `${lines.length} of ${writer.count} lines are left`)
assert(lines.every((line, at) => line === `${at + 1}`))
if (firmware === 'uefi') assert.equal((await inGuest('efibootmgr')).match(/node-\d/g)?.length, 2)
note(`the power cut: all ${writer.count} lines are there, and the file system is clean`)

// A reboot shuts the guest down as a stop does, so one variant is enough.
if (firmware === 'uefi') {
  await run('vm reboot box')
  assertClean(await nextBoot(), { wasCut: false })
}
await run('vm stop box')
await run('vm start box')
assertClean(await nextBoot(), { wasCut: false })
// The user data is in no log or result.
const logs = globSync(join(folder, '*/endophytes/*.log*')).map((path) => readFileSync(path, 'utf8'))
assert(logs.length > 0)
const results = [await nodes[0]!.audit(), await nodes[0]!.command('log.show', {})]
assert(!JSON.stringify([logs, results, await run('vm show box -o json')]).includes(SECRET))
note('done')
process.exit(0)
