import { type ConfigOf, type Finding, isReachable, type Providing } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import {
  type CONNECT_COMMANDS,
  gatewayLimitFindings,
  PrivatePorts,
  type VmsView,
} from '@mycelium/lan'
import { resume, vmConvertAndChange } from './conversion/converter.ts'
import { createConversions } from './conversion/running.ts'
import type { VM_COMMANDS } from './commands.ts'
import { costMetrics, vmMetrics } from '../core/describe/vm-figures.ts'
import type { COST_COMMANDS } from './costs/commands.ts'
import { vmConsole, vmCosts, vmList, vmShow } from './handlers/show.ts'
import { CostRecorder } from './costs/recorder.ts'
import { drainHooksOf } from './drain/running.ts'
import type { GatewayOfNode } from './gateway-of-node.ts'
import { vmReboot, withProject } from './handlers/change.ts'
import { vmCreate, vmPlan } from './handlers/create.ts'
import { scrubFindings } from './snapshots/disk-scrubs.ts'
import { HostAdvice } from './health/host-advice.ts'
import { connectionFaults, rangeWarnings } from './health/port-findings.ts'
import { updateAdvice } from './images/system-age.ts'
import { createVmSystems } from './conversion/vm-systems.ts'
import { placementHooks, startRebalancer } from './moves/running.ts'
import { vmAcceptLoss, vmDeleteCopy } from './older-copies/handlers.ts'
import { serveOlderCopies } from './older-copies/peer-rpc.ts'
import { reachVm } from './handlers/reach-vm.ts'
import { createRenewal } from './upgrade/running.ts'
import type { SCREEN_COMMANDS } from './screen/commands.ts'
import { Screens } from './screen/screens.ts'
import { shutdownHookOf } from './shutdown.ts'
import { createSnapshots } from './snapshots/running.ts'
import { surveyVms } from './describe/verdict.ts'
import type { VmsShape } from './settings.ts'
import { vmDelete, vmStart, vmStop } from './handlers/lifecycle.ts'
import { vmFailover } from './handlers/migrate.ts'
import { vmProtect, vmRules } from './handlers/protect.ts'
import type { VmsOfNode } from './vms-of-node.ts'
import { vmVerify } from './handlers/verify.ts'
import type { VmManagerDeps } from './context.ts'
import { VmManager } from './vm-manager.ts'

type RunningVms = Providing<
  typeof VM_COMMANDS & typeof CONNECT_COMMANDS & typeof COST_COMMANDS & typeof SCREEN_COMMANDS,
  VmsOfNode & GatewayOfNode & { readonly vms: VmsView }
>

/** Creates the `vms` component: the VM manager, the private ports and the command handlers. */
export function createVms(context: VmManagerDeps, config: ConfigOf<VmsShape>): RunningVms {
  const hosts = () => context.hosting.hosts
  const known = () => (vms.areKnown ? vms.definitions.all : undefined)
  const costs: CostRecorder = new CostRecorder(context, { vms: known, hosts })
  const vms: VmManager = new VmManager(context, {
    ...config,
    followVolume: costs.followVolume,
    resume: (vm) => resume(converter, vm),
  })
  vms.loops.add(costs)
  const converter = createConversions(context, vms)
  const snapshots = createSnapshots(context, vms, config.vmScrubDays)
  const vmSystems = createVmSystems(converter)
  const renewal = createRenewal(context, vms)
  const copyDeps = { ...context, vms, stopped: converter.stopped }
  const olderCopies = serveOlderCopies(copyDeps)
  const advice = new HostAdvice({ ...context, self: context.membership.node, hosts })
  const ports = createPrivatePorts(context, vms)
  const screens = new Screens(context, vms)
  const connectVm: VmsOfNode['connectVm'] = (...given) => ports.connect(...given)
  const connectVmPort: typeof connectVm = (...given) => ports.connectOrdinary(...given)
  const handler = handlerMakerOf(context, vms)
  return {
    start: async ({ signal }) => {
      await vms.start()
      void advice.watch(signal)
      void ports.serve()
      for (const part of [converter, snapshots, screens, costs]) part.start()
      if (config.autoRebalance) await startRebalancer({ ...context, ...converter }, signal)
    },
    handlers: {
      ...managerHandlers(handler),
      'vm.show': handler((_, input) => vmShow(vms, costs, input)),
      'vm.costs': handler((_, input) => vmCosts(vms, costs, input)),
      'vm.connect': (input, options) => context.askState(() => ports.relay(input, options)),
      'vm.screen': (input, options) => context.askState(() => screens.relay(input, options)),
      'vm.change': handler(async (_, input, options) =>
        withProject(context, input, await vmConvertAndChange(converter, input, options), options),
      ),
      'vm.migrate': handler(async (_, input, options) => {
        const { migrate } = await import('./moves/placer.ts')
        return await migrate({ ...context, ...converter }, input, options)
      }),
      'vm.scrub': handler((_, { name }, options) => snapshots.scrub(name, options)),
      'vm.accept-loss': handler((_, input, options) => vmAcceptLoss(copyDeps, input, options)),
      'vm.delete-copy': handler((_, input, options) => vmDeleteCopy(copyDeps, input, options)),
    },
    ...drainHooksOf({ vms, clock: context.clock, workload: context.workload }),
    ...shutdownHookOf(context.clock, vms),
    renew: renewal.renew,
    provides: { vms, connectVm, connectVmPort, vmDisks: snapshots.vmDisks, vmSystems },
    isBusy: () => vms.hasWork || config.gateway !== '',
    work: () => workOf(context, vms),
    ...placementHooks({ ...context, ...converter }),
    survey: (options) => surveyVms(vms, options),
    partners: () => vms.partners,
    findings: ({ isPoll }) => [
      ...faultsOf(context, vms),
      ...(isPoll ? [] : warningsOf(vms, advice)),
    ],
    offers: () => [...(vms.gateway ? [vms.gateway.offer] : []), ...advice.offers],
    refresh: () => advice.check(),
    metrics: () => [...vmMetrics(vms.hostStates), ...costMetrics(costs.totals())],
    [Symbol.asyncDispose]: async () => {
      for (const part of [ports, screens, renewal, olderCopies]) part[Symbol.dispose]()
      for (const part of [costs, snapshots, converter, vms]) await part[Symbol.asyncDispose]()
    },
  }
}

/** Returns the handlers that need nothing but the manager. */
function managerHandlers(handler: ReturnType<typeof handlerMakerOf>) {
  return {
    'vm.create': handler(vmCreate),
    'vm.plan': handler(vmPlan),
    'vm.list': handler(vmList),
    'vm.reach': handler(reachVm),
    'vm.console': handler(vmConsole),
    'vm.start': handler(vmStart),
    'vm.stop': handler(vmStop),
    'vm.reboot': handler(vmReboot),
    'vm.protect': handler(vmProtect),
    'vm.rules': handler(vmRules),
    'vm.failover': handler(vmFailover),
    'vm.verify': handler(vmVerify),
    'vm.delete': handler(vmDelete),
  }
}

function workOf({ membership }: VmManagerDeps, vms: VmManager): string[] {
  const hosted = vms.definitions.all.filter(({ hosts }) => hosts.includes(membership.node))
  return hosted.map(({ name }) => `the VM ${name}`)
}

function faultsOf(context: VmManagerDeps, vms: VmManager): Finding[] {
  const ofPorts = connectionFaults(vms.hostStates, (node) => isReachable(context, node))
  const ofLimits = gatewayLimitFindings(vms.areKnown ? vms.definitions.all : [], context.directory)
  const ofScrubs = vms.areKnown ? vms.definitions.all.flatMap(scrubFindings) : []
  return [...vms.faults, ...ofScrubs, ...(vms.gateway?.faults ?? []), ...ofLimits, ...ofPorts]
}

function warningsOf(vms: VmManager, advice: HostAdvice): Finding[] {
  const all = vms.areKnown ? vms.definitions.all : []
  return [
    ...all.flatMap((vm) => vms.placement.brokenRules(vm)),
    ...all.flatMap((vm) => updateAdvice(vms, vm)),
    ...advice.findings,
    ...rangeWarnings(vms.hostStates),
  ]
}

/** Returns a function that makes a handler which first waits until the VMs are known. */
function handlerMakerOf(context: VmManagerDeps, vms: VmManager) {
  return <Input, Result>(
    ask: (vms: VmManager, input: Input, options: AbortOptions) => Promise<Result>,
  ) =>
    (input: Input, options: AbortOptions): Promise<Result> =>
      context.askState(async () => {
        await vms.untilKnown(options)
        return await ask(vms, input, options)
      })
}

function createPrivatePorts(context: VmManagerDeps, vms: VmManager): PrivatePorts {
  return new PrivatePorts({
    ...context,
    find: async (name, options) => {
      await vms.untilKnown(options)
      const known = vms.definitions.get(name)
      return known?.isStopped === false ? known : await vms.definitions.find(name, options)
    },
    self: context.membership.node,
    gateway: () => vms.gateway,
    reached: () =>
      context.fabric.peers
        .toSorted((one, other) => Number(one.isSilent ?? 0) - Number(other.isSilent ?? 0))
        .map(({ peer }) => peer),
  })
}
