/** Builds the surveys of VMs from a short description of a network. */
import { judgeNode, type PlacementRules, type Sites } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { ForecastVm } from '../../../src/core/moves/forecast-vms.ts'
import { areApart } from '../../../src/core/placement/vm-layout.ts'
import { memoryTaken } from '../../../src/core/memory/vm-memory.ts'
import { sitePolicyOf } from '../../../src/core/placement/vm-sites.ts'

export const ids = (nodes: string): NodeId[] => [...nodes] as NodeId[]

/** A VM whose first host runs it. Each node has its own name as a label. */
export interface VmSketch extends Partial<Omit<ForecastVm, 'hosts' | 'candidates'>> {
  readonly name: string
  readonly hosts: string
  readonly rules?: PlacementRules
}

export interface NodeSketch {
  readonly mebibytes?: number
  readonly labels?: readonly string[]
  readonly isDemoted?: boolean
  readonly site?: string
  readonly domain?: string
}

/** Returns the sites of these nodes, which are all 120 ms apart. */
function sitesOf(nodes: Record<string, NodeSketch>): Sites {
  const sited = Object.entries(nodes).flatMap(([node, { site }]) =>
    site === undefined ? [] : [[node, site] as const],
  )
  const distances = sited.flatMap(([, one]) =>
    sited.map(([, other]) => ({ sites: [one, other] as const, roundTripMs: 120 })),
  )
  return { byNode: new Map(sited), distances, isLossSurvived: false }
}

export function surveyed(nodes: Record<string, NodeSketch>, sketches: readonly VmSketch[]) {
  const vms = sketches.map(({ hosts, isStopped, ...given }) => {
    const [active, ...standbys] = ids(hosts)
    return {
      ...{ memoryMebibytes: 100, backups: standbys.length, apartFrom: [], isChanging: false },
      ...{ hasDisk: false, holdsOutput: false, gateways: [], opensGateways: false },
      ...(isStopped ? { isStopped, standbys: [] } : { active: active!, standbys }),
      ...given,
      hosts: ids(hosts),
    }
  })
  const sites = sitesOf(nodes)
  return vms.map((vm): ForecastVm => {
    const others = vms.filter((other) => other !== vm)
    const candidates = Object.entries(nodes).map(([name, sketch]) => {
      const { mebibytes = 10_000, labels = [], isDemoted = false, site, domain } = sketch
      const hostCount = Object.values(nodes).filter((one) => one.site === site).length
      const node = name as NodeId
      const here = others.filter(({ hosts }) => hosts.includes(node))
      return {
        ...{ node, vms: here.length, isGateway: false, isDemoted, domain },
        ...(site && { siting: { site, hostCount, sites, policy: sitePolicyOf(vm, sites) } }),
        rivals: here.filter((other) => areApart(vm, other)).length,
        freeMebibytes: mebibytes - memoryTaken(node, others),
        ...judgeNode(vm.rules, { node, labels: [node, ...labels] }),
      }
    })
    return { ...vm, candidates }
  })
}
