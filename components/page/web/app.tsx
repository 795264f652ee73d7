/** The frame around all screens, which the part of the URL after `#` selects. */
import type { VNode } from 'preact'
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Action, OpenAction } from './actions/action.tsx'
import { ActionDialog } from './actions/dialog.tsx'
import { NetworkContext, useFollowedNetwork, useNetwork } from './client/network.ts'
import { Icon } from './parts/icon.tsx'
import { Heading, Loaded, Tabs } from './parts/layout.tsx'
import { Verdict } from './parts/verdict.tsx'
import { AccountScreen } from './screens/account.tsx'
import { DeployScreen } from './screens/deploy.tsx'
import { HistoryScreen } from './screens/history.tsx'
import { MachineScreen } from './screens/machine.tsx'
import { MapScreen } from './screens/map.tsx'
import { OverviewScreen } from './screens/overview.tsx'
import { ServiceScreen } from './screens/service/screen.tsx'

const SCREENS = new Map([
  ['', OverviewScreen],
  ['map', MapScreen],
  ['history', HistoryScreen],
  ['deploy', DeployScreen],
  ['account', AccountScreen],
])

export function App(): VNode {
  const network = useFollowedNetwork()
  const [actions, setActions] = useState<readonly Action[]>([])
  // A copy is opened, since the same action may still run from an earlier dialog.
  const open = (action: Action): void => setActions((all) => [...all, { ...action }])
  if (!network.data)
    return (
      <main>
        <Loaded query={network}>{() => null}</Loaded>
      </main>
    )
  return (
    <NetworkContext.Provider value={network.data}>
      <OpenAction.Provider value={open}>
        <Frame />
      </OpenAction.Provider>
      {actions.map((action) => (
        <ActionDialog
          key={action}
          action={action}
          onClose={() => setActions((all) => all.filter((one) => one !== action))}
        />
      ))}
    </NetworkContext.Provider>
  )
}

function Frame(): VNode {
  const { page, me, may, isStale } = useNetwork()
  const [hash, setHash] = useState(location.hash)
  const main = useRef<HTMLElement>(null)
  const [, kind = '', name = '', tab = ''] = hash.split('/')
  useEffect(() => addEventListener('hashchange', () => setHash(location.hash)), [])
  // An effect after the next paint would take the focus from a control that already has it.
  useLayoutEffect(() => {
    // The keyboard and screen readers begin at the top of a new screen, as after a page load.
    if (hash !== '') main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
    document.title = [page.names[name] ?? (name || kind), page.network, 'Mycelium']
      .filter(Boolean)
      .join(' · ')
  }, [kind, name])
  return (
    <>
      <header>
        <p class="brand">
          <Icon name="logo" /> <span>{page.network}</span>
        </p>
        <Tabs
          label="Screens"
          links={[
            ['#/', 'Overview'],
            may('read') && ['#/map', 'Map'],
            may('read') && ['#/history', 'History'],
          ]}
        />
        <a class="button" href="#/account" aria-label={`Account of ${me.name}`}>
          {me.name}
        </a>
      </header>
      <main ref={main} tabIndex={-1} class={isStale ? 'stale' : ''}>
        {(may('read') || isStale) && <Verdict isHeading={may('read') && kind === ''} />}
        <Screen key={`${kind}/${name}`} kind={kind} name={name} tab={tab} />
      </main>
    </>
  )
}

function Screen(route: Parameters<typeof ServiceScreen>[0]): VNode {
  // A node of another version may send what a screen cannot show. The verdict must go on.
  const [error] = useErrorBoundary((thrown) => reportError(thrown)) as unknown[]
  if (error)
    return <Heading title="This screen cannot be shown">Reload the page. {String(error)}</Heading>
  const Plain = SCREENS.get(route.kind)
  if (Plain) return <Plain />
  return route.kind === 'machine' ? (
    <MachineScreen node={route.name} />
  ) : (
    <ServiceScreen {...route} />
  )
}
