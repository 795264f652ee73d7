import type { VNode } from 'preact'
import { NoContactError } from '../client/http.ts'
import { type Network, useNetwork } from '../client/network.ts'
import { sentence } from '../core/text.ts'
import { Icon } from './icon.tsx'
import { Time, type Tone, toneOf, Urls } from './values.tsx'

/** Returns what the page may claim now. It never repeats a verdict that it could not renew. */
function verdictOf({ overview: { data, error }, isStale }: Network): [Tone, string] {
  if (error) return ['idle', `The state of the network is not known. ${sentence(error.message)}`]
  return data && !isStale ? [toneOf(data.level), data.verdict] : ['idle', 'Checking the network…']
}

/** The verdict: as the heading of the first screen, and as one line above the others. */
export function Verdict({ isHeading }: { readonly isHeading: boolean }): VNode {
  const network = useNetwork()
  const { page, overview, isStale } = network
  const [tone, text] = verdictOf(network)
  const Text = isHeading ? 'h1' : 'p'
  const others = [...page.sharedUrls, ...page.machines.flatMap(({ urls }) => urls.slice(0, 1))]
  return (
    <div class={`verdict ${tone} ${isHeading ? 'large' : ''}`}>
      <Icon name={tone} />
      <div>
        <div aria-live="polite">
          <Text id="verdict">{text}</Text>
        </div>
        {overview.at !== undefined && isHeading && (
          <p class="muted">
            {isStale ? 'What follows was true at ' : `${overview.data?.observer} checked this at `}
            <Time at={overview.at} />.
          </p>
        )}
        {overview.error instanceof NoContactError && (
          <p>
            The page keeps trying. If that does not help, reload it, or open another address:
            <Urls urls={others.filter((url) => url !== location.origin)} />
          </p>
        )}
      </div>
    </div>
  )
}
