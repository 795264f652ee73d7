/** The machines, their witness and the links between them, and where the standbys are. */
import type { ComponentChildren, VNode } from 'preact'
import type { Result } from '../client/commands.ts'
import { nameOf } from '../client/http.ts'
import { type Overview, useNetwork } from '../client/network.ts'
import { pathOf } from '../client/services.ts'
import { useCommand } from '../client/use-command.ts'
import { bytesText, durationText } from '../core/text.ts'
import { Card, Heading, Loaded, type Row, Table } from '../parts/layout.tsx'
import { Badge, toneOf } from '../parts/values.tsx'

/** Up to this many machines, the map also has round-trip times and missing links. */
const DETAILED_MAX = 6

/** A position, in percent of the map. */
interface Position {
  readonly x: number
  readonly y: number
}

type Placed = Overview['machines'][number] & Position
type End = Pick<Placed, 'node' | 'name'> & Position

interface Link {
  readonly from: End
  readonly to: End
  readonly state: 'up' | 'down' | 'unknown'
  readonly roundTrip: string
}

export function MapScreen(): VNode {
  const { overview, page } = useNetwork()
  const loads = useCommand('load.show', {})
  // The verdict above says why an overview is old.
  const known = overview.data ? { data: overview.data } : overview
  return (
    <>
      <Heading title="Map" />
      <Card title="Machines and links">
        <Loaded query={known}>
          {(now) => <Loaded query={loads}>{(all) => <Links overview={now} loads={all} />}</Loaded>}
        </Loaded>
      </Card>
      <Card title="Standbys">
        <Loaded query={known}>{(now) => <Standbys {...now} />}</Loaded>
      </Card>
      <Card title={`Data channels of ${nameOf(page.node)}`}>
        <Channels />
      </Card>
    </>
  )
}

/** Returns the position of one of `count` places on a circle. The first is at the top. */
function positionOf(index: number, count: number): Position {
  const angle = (2 * Math.PI * index) / count - (count === 2 ? Math.PI / 2 : 0)
  const radius = count === 1 ? 0 : 34
  return { x: 50 + radius * Math.sin(angle), y: 50 - radius * Math.cos(angle) }
}

function Links(props: { readonly overview: Overview; readonly loads: Result<'load.show'> }): VNode {
  const { machines: all, services } = props.overview
  const hasWitness = all.some(({ witnessLink }) => witnessLink)
  const count = all.length + Number(hasWitness)
  const machines = all.map((one, index): Placed => ({
    ...one,
    ...positionOf(hasWitness ? all.length - index : index, count),
  }))
  const witness = { node: '', name: 'the witness', ...positionOf(0, count) }
  const toWitness = machines.flatMap((from): Link[] =>
    from.witnessLink ? [{ from, to: witness, state: from.witnessLink, roundTrip: '' }] : [],
  )
  const links = [...linksBetween(machines, props.loads), ...toWitness]
  const rows = links.map(({ from, to, state, roundTrip }): Row => [
    from.node + to.node,
    `${from.name} and ${to.name}`,
    <Badge state={state} />,
    roundTrip,
  ])
  return (
    <>
      <Drawing links={links} count={count}>
        {machines.map((one) => (
          <Machine key={one.node} {...one} services={services} />
        ))}
        {hasWitness && <Witness {...witness} links={toWitness} />}
      </Drawing>
      <Table head={['Between', 'State', 'Round trip']} rows={rows} empty="There are no links." />
    </>
  )
}

function linksBetween(machines: readonly Placed[], loads: Result<'load.show'>): Link[] {
  const peers = new Map(loads.machines.map((one) => [one.node, one.peers]))
  const linkOf = (from: Placed, to: Placed): Link => {
    const [known, wanted] = peers.has(from.node) ? [from, to] : [to, from]
    const peer = peers.get(known.node)?.find(({ node }) => node === wanted.node)
    const isUp = peer !== undefined && wanted.state !== 'unreachable'
    const state = isUp ? 'up' : peers.has(known.node) ? 'down' : 'unknown'
    return {
      from,
      to,
      state,
      roundTrip: isUp && peer.rttMs !== undefined ? durationText(peer.rttMs) : '',
    }
  }
  return machines
    .flatMap((from, index) => machines.slice(index + 1).map((to) => linkOf(from, to)))
    .filter(({ state }) => state === 'up' || machines.length <= DETAILED_MAX)
}

const at = (x: number, y: number): Record<string, string> => ({ left: `${x}%`, top: `${y}%` })

function Drawing(props: {
  readonly links: readonly Link[]
  /** The number of places among the children. */
  readonly count: number
  readonly children: ComponentChildren
}): VNode {
  const { links, count, children } = props
  const labelled = count > DETAILED_MAX ? [] : links.filter(({ roundTrip }) => roundTrip)
  return (
    <div class="map" style={{ height: `${count < 3 ? 12 : 16 + 2 * count}rem` }}>
      <svg aria-hidden="true">
        {links.map(({ from, to, state }) => (
          <line
            class={toneOf(state)}
            x1={`${from.x}%`}
            y1={`${from.y}%`}
            x2={`${to.x}%`}
            y2={`${to.y}%`}
          />
        ))}
      </svg>
      {labelled.map(({ from, to, roundTrip }) => (
        <small
          aria-hidden="true"
          style={at(0.55 * from.x + 0.45 * to.x, 0.55 * from.y + 0.45 * to.y)}
        >
          {roundTrip}
        </small>
      ))}
      {children}
    </div>
  )
}

function Machine({
  node,
  name,
  state,
  x,
  y,
  services,
}: Placed & Pick<Overview, 'services'>): VNode {
  const running = services.flatMap((one) => (one.node === node ? one.name : []))
  const standing = services.flatMap((one) => (one.standbys?.includes(node) ? one.name : []))
  return (
    <a class={`place ${toneOf(state)}`} href={`#/machine/${node}`} style={at(x, y)}>
      <b>{name}</b>
      <Badge state={state} />
      <small>{running.join(', ')}</small>
      {standing.length > 0 && <small>standby: {standing.join(', ')}</small>}
    </a>
  )
}

function Witness({ x, y, links }: Position & { readonly links: readonly Link[] }): VNode {
  const has = (wanted: Link['state']): boolean => links.some(({ state }) => state === wanted)
  const state = has('down') ? 'degraded' : has('up') ? 'up' : 'unknown'
  return (
    <div class={`place ${toneOf(state)}`} style={at(x, y)}>
      <b>Witness</b>
      <Badge state={state} />
    </div>
  )
}

function Standbys({ services, isComplete }: Overview): VNode {
  const rows = services.flatMap(({ standbys, node, ...service }): Row[] => {
    if (standbys === undefined) return []
    const path = pathOf(service)
    const names = standbys.map(nameOf).join(', ') || 'None'
    return [[path, <a href={path}>{service.name}</a>, node && nameOf(node), names]]
  })
  const empty = isComplete ? 'There is no project or VM.' : 'They cannot be checked now.'
  return <Table head={['Service', 'Runs on', 'In sync on']} rows={rows} empty={empty} />
}

function Channels(): VNode {
  return (
    <Loaded query={useCommand('links.list', {})}>
      {({ links, failed }) => (
        <>
          <Table
            head={['To', 'Purpose', 'State', 'Sent', 'Received']}
            empty="Its daemon has no open channel."
            rows={links.map((link): Row => [
              `${link.node}/${link.channel}/${link.link}`,
              nameOf(link.node),
              link.purpose,
              <Badge state={link.health} />,
              bytesText(link.sentBytes),
              bytesText(link.receivedBytes),
            ])}
          />
          {failed.map(({ node, name, why }) => (
            <p class="note warn">
              The link {name} to {nameOf(node)} has failed: {why}
            </p>
          ))}
        </>
      )}
    </Loaded>
  )
}
