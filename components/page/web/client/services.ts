/** Joins what several commands say about each project, VM and volume. */
import { useRef } from 'preact/hooks'
import type { Result } from './commands.ts'
import { type Overview, useNetwork } from './network.ts'
import { isLoading, type Query, useCommand } from './use-command.ts'

export type Vm = Result<'vm.list'>['vms'][number]
export type Project = Result<'project.list'>['projects'][number]

export interface Service {
  readonly kind: string
  readonly name: string
  readonly state: string
  readonly node?: string | undefined
  readonly message: string
  readonly remedy?: string | undefined
  readonly urls: readonly string[]
  /** True while only the overview has reported it, so that its details are still missing. */
  readonly isLoading?: boolean
  /** These are known only to a person with a role in its namespace. */
  readonly namespace?: string | undefined
  readonly vm?: Vm | undefined
  readonly project?: Project | undefined
}

const UNKNOWN = { state: 'unknown', message: 'It is not known now.' }
const UNCHECKED = new Error('The services cannot be checked now.')

export const pathOf = ({ kind, name }: Pick<Service, 'kind' | 'name'>): string =>
  `#/${kind}/${name}`

export function useServices(): Query<Service[]> {
  const { overview, may, namespacesWith } = useNetwork()
  // The last list stays while there is no survey, so that logs and shells stay open.
  const last = useRef<Overview['services']>(undefined)
  if (overview.data?.isComplete) last.current = overview.data.services
  const reports = last.current
  // A command starts its component, so nothing is asked of one that has no work.
  const inputFor = (kind: string): Record<string, never> | false =>
    namespacesWith('read').length > 0 &&
    (!may('read') || (reports?.some((one) => one.kind === kind) ?? false)) &&
    {}
  // Without the overview, these lists are the only source of the states.
  const intervalMs = may('read') ? 10_000 : 3_000
  const projects = useCommand('project.list', inputFor('project'), intervalMs)
  const vms = useCommand('vm.list', inputFor('VM'), intervalMs)
  const lan = useCommand('house.list', inputFor('VM'), 30_000)
  const isAwaited = (kind: string): boolean =>
    (kind === 'project' || kind === 'VM') &&
    inputFor(kind) !== false &&
    isLoading(kind === 'VM' ? vms : projects)
  const own: Service[] = [
    ...(projects.data?.projects ?? []).map((project) => {
      const { namespace = 'default', vm } = project
      return { ...project, kind: 'project', node: vm?.node, remedy: vm?.remedy, namespace, project }
    }),
    ...(vms.data?.vms ?? []).flatMap((vm) => {
      const urls = lan.data?.vms.find((one) => one.vm === vm.name)?.urls ?? []
      return vm.belongsTo ? [] : { ...vm, kind: 'VM', namespace: 'default', urls, vm }
    }),
  ]
  if (!may('read')) {
    const isKnown = !projects.error && !vms.error
    const data = isKnown ? own : own.map((service) => ({ ...service, ...UNKNOWN }))
    const isWhole = !isAwaited('project') && !isAwaited('VM') && (isKnown || own.length > 0)
    return { ...(isWhole && { data }), error: isKnown ? undefined : UNCHECKED }
  }
  const error = overview.data?.isComplete === false ? UNCHECKED : undefined
  if (!reports) return { error }
  const data = reports.map((report) => {
    const known = own.find(({ kind, name }) => kind === report.kind && name === report.name)
    const joined = { urls: [], ...known, ...report, node: report.node }
    return { ...joined, isLoading: isAwaited(report.kind), ...(error && UNKNOWN) }
  })
  return { data, error }
}
