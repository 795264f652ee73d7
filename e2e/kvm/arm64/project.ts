/**
 * Two hosts and a witness, each in a network namespace, run the steps of `drill project`. They
 * share the emulated machine's clock, which counts instructions, so the default lease holds.
 */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { DrillLan, ProjectDrill, SHOP } from '../../../components/drills/src/testing.ts'
import { check } from '../inside/check.ts'
import { BIN } from '../inside/daemon.ts'

/** The factor for the drill's time limits. All machines share one CPU. */
const SLACK = 5
/** Feature bits of the virtio specification: VIRTIO_NET_F_HOST_TSO4, VIRTIO_BALLOON_F_REPORTING. */
const FEATURES = { virtio_net: 11, virtio_balloon: 5 } as const

export async function tryProject(): Promise<void> {
  process.argv[1] = BIN
  const folder = '/srv/drill'
  mkdirSync(folder, { recursive: true, mode: 0o711 })
  const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
  const deps = { folder, signal: new AbortController().signal, note }
  await using lan = await DrillLan.form(deps, SLACK)
  const steps: readonly (readonly [string, () => Promise<void>])[] = [
    [
      'a project keeps its connection and its keys when the plug of its host is pulled',
      async () => {
        const init = { kills: 1, deaths: ['plug'], seconds: 1, powerCut: false } as const
        const deployOptions = ['--survive', 'memory']
        const drill = new ProjectDrill(lan, { ...init, slack: SLACK, deployOptions }, deps)
        const { failures, kills } = await drill.run()
        assert.deepEqual(failures, [])
        assert(kills[0]?.ranGuest)
      },
    ],
    ['its guest runs under KVM, with the balloon and the card with offloads', () => tryGuest(lan)],
  ]
  for (const [text, step] of steps) {
    if (await check(text, step)) continue
    for (const node of lan.nodes) {
      console.log(JSON.stringify(await node.command('vm.show', { name: SHOP }).catch(String)))
      console.log(node.logLines.join('\n'))
    }
    break
  }
}

async function tryGuest(lan: DrillLan): Promise<void> {
  const { runner } = await lan.waitProtected(SHOP)
  const { vm } = await runner.command('vm.show', { name: SHOP })
  assert.equal(vm.accelerator, 'kvm')
  const run = (script: string): Promise<string> =>
    runner.type(['exec', SHOP, 'web', 'sh', '-ec', script])
  assert.equal((await run('uname -m')).trim(), 'aarch64')
  for (const [driver, bit] of Object.entries(FEATURES)) {
    const bits = await run(`cat /sys/bus/virtio/drivers/${driver}/virtio*/features`)
    assert.equal(bits[bit], '1', `${driver} has the features ${bits}`)
  }
  const { differingPagesMax } = await runner.command('vm.verify', { name: SHOP, checkpoints: 1 })
  assert.equal(differingPagesMax, 0)
}
