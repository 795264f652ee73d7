/** Lays out the overview for a terminal. */
import { type CommandContext, renderTable } from '@mycelium/component/cli'
import { withoutRemedy } from '@mycelium/interface/errors'
import type { MachineOverview, Overview, SiteOverview } from '../../core/overview.ts'

export function renderOverview(
  { verdict, services, machines, sites, findings }: Overview,
  context: Pick<CommandContext, 'typed'>,
): readonly string[] {
  const rows = services.map(({ name, kind, state, node = '', message, remedy }) => {
    return [name, kind, state, node, withoutRemedy({ message, remedy })]
  })
  const sections = [
    rows.length > 0 ? renderTable(['SERVICE', 'KIND', 'STATE', 'MACHINE', 'MESSAGE'], rows) : [],
    renderTable(['MACHINE', 'STATE', 'MAY FAIL', 'WITHOUT IT'], machines.flatMap(machineRows)),
    sites ? renderTable(['SITE', 'MAY FAIL', 'WITHOUT IT'], sites.flatMap(siteRows)) : [],
    findings.flatMap(({ severity, message, fix }) => [
      `${severity.padEnd(8)} ${message}`,
      `         -> ${context.typed(fix)}`,
    ]),
  ]
  const lines = sections.flatMap((section) => (section.length > 0 ? ['', ...section] : []))
  return [verdict, ...lines]
}

function machineRows(machine: MachineOverview): string[][] {
  return siteRows(machine).map(([name = '', ...rest], at) => [
    name,
    at === 0 ? machine.state : '',
    ...rest,
  ])
}

function siteRows({ name, mayFail, consequences }: SiteOverview): string[][] {
  if (mayFail === undefined) return [[name]]
  const [first = 'the others carry all its work', ...more] = consequences
  return [[name, mayFail ? 'yes' : 'no', first], ...more.map((one) => ['', '', one])]
}
