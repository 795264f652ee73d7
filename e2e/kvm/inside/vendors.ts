/**
 * The part `vendors`: the machine has an AMD CPU and a Hygon CPU, and each of two daemons is
 * confined to one of them. A guest with `--survive disk` runs programs/cpu-reporter.c, and fails
 * over. The daemons share one kernel and its module kvm_amd; nested-machine.ts says why.
 */
import assert from 'node:assert/strict'
import { VENDORS } from '../systems.ts'
import { check } from './check.ts'
import { Daemon } from './daemon.ts'
import { name, Network, wait } from './network.ts'

const IMAGE = 'cpu-reporter'

export async function tryVendors(): Promise<void> {
  const amd = new Daemon('vendors-amd', 'root', ['gateway: 10.77.0.1/24'], 0)
  const hygon = new Daemon('vendors-hygon', 'root', [], 1)
  const network = new Network(amd, [amd, hygon])
  const booted: string[] = []
  /** Waits until the guest has added its active host's vendor to those on its disk. */
  const awaitBoot = async (): Promise<void> => {
    const active = await network.active()
    booted.push(VENDORS[active === amd ? 0 : 1])
    let line: string | undefined
    await wait('the boot', async () => {
      const { output } = await active.command('vm.show', { name })
      line = output.findLast((one) => one.includes(`${IMAGE}:`))
      return line === undefined ? output.join('\n') : undefined
    })
    console.log(line)
    assert.deepEqual(line?.trim().split(' ').slice(1), booted)
  }
  const steps: Readonly<Record<string, () => Promise<void>>> = {
    'the plan says that --survive memory would be emulated, and why': async () => {
      await network.form()
      await wait('the offers of both hosts', async () => {
        const plan = await amd.command('vm.plan', { name, image: IMAGE })
        if (plan.hosts.length < VENDORS.length) return JSON.stringify(plan)
        assert.match(
          plan.emulationCost ?? '',
          /would be emulated.* its CPU is from/,
          plan.warnings?.join(),
        )
        return undefined
      })
    },
    "a guest with --survive disk runs under KVM, and sees its host's CPU": async () => {
      await network.createVm(IMAGE, [], 'disk')
      await network.waitProtected()
      await awaitBoot()
    },
    'after vm failover it has its disk, and sees the other CPU': async () => {
      await amd.command('vm.failover', { name })
      await awaitBoot()
      assert.deepEqual(booted.toSorted(), VENDORS)
    },
  }
  for (const [text, step] of Object.entries(steps)) {
    if (await check(`two daemons of one machine, on an AMD and a Hygon CPU: ${text}`, step))
      continue
    await network.describe()
    break
  }
}
