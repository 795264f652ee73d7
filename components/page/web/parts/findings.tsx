/** What to do, each with the button that does it or the screen that explains it. */
import { toDo, withoutRemedy } from '@mycelium/interface/errors'
import type { VNode } from 'preact'
import { ActionButton } from '../actions/action.tsx'
import { ADD_MACHINE, backUp, REBALANCE, resume, SET_RANGE } from '../actions/network.tsx'
import { type Overview, useNetwork } from '../client/network.ts'
import { pathOf } from '../client/services.ts'
import { Badge } from './values.tsx'

type Finding = Overview['findings'][number]

/** The actions that stand for the words of a remedy, with the role that each needs. */
const REMEDIES = [
  [/mycelium code create|three full nodes|add a machine/, 'admin', ADD_MACHINE],
  [/mycelium lan range/, 'admin', SET_RANGE],
  [/mycelium rebalance/, 'operate', REBALANCE],
  [/mycelium backup run/, 'operate', backUp([])],
] as const

export function Findings(overview: Overview): VNode {
  const { sharedUrls, sharedLack = '', sharedRemedy: remedy } = useNetwork().page
  const findings = [...overview.findings]
  // Without a majority, the node may not know the addresses that are reserved.
  if (overview.isComplete && sharedUrls.length === 0 && overview.machines.length > 1) {
    const cause = withoutRemedy({ message: sharedLack, remedy })
    const message = `This page has no address that outlives a machine: ${cause}.`
    findings.push({ key: 'shared-address', severity: 'advice', message, fix: remedy ?? '' })
  }
  if (findings.length === 0) return <p class="muted">There is nothing to do.</p>
  return (
    <ul class="findings">
      {findings.map((finding) => (
        <li key={finding.key}>
          <p>
            <Badge state={finding.severity} /> {finding.message}
          </p>
          <p class="muted">{toDo('', finding.fix)}</p>
          <Remedy finding={finding} overview={overview} />
        </li>
      ))}
    </ul>
  )
}

function Remedy(props: { readonly finding: Finding; readonly overview: Overview }): VNode | null {
  const { may } = useNetwork()
  const { key, fix } = props.finding
  const [kind, subject = ''] = key.split(/[/#]/)
  const [, , action] = REMEDIES.find(([words, role]) => words.test(fix) && may(role)) ?? []
  if (action) return <ActionButton action={action} />
  if (kind === 'drain' && may('admin')) return <ActionButton action={resume(subject)} />
  const machine = props.overview.machines.find(({ node }) => node === subject)
  if (machine)
    return (
      <a class="button" href={`#/machine/${machine.node}`}>
        Open {machine.name}
      </a>
    )
  const service = props.overview.services.find((one) => one.kind === kind && one.name === subject)
  return service ? (
    <a class="button" href={pathOf(service)}>
      Open {service.name}
    </a>
  ) : null
}
