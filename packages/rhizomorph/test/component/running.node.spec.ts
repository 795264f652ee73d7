import { createTestNetwork } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import * as z from 'zod'
import { MeasuredRates } from '../../src/component/measured-rates.ts'
import { createLinks } from '../../src/component/running.ts'
import { LINKS_SETTINGS } from '../../src/component/settings.ts'

it('offers the rates that bench net has measured before its start', async () => {
  await using network = await createTestNetwork({}, { components: [], nodes: ['full'] })
  const context = await network.nodes[0]!.contextWith([])
  await new MeasuredRates(context.folder).set('ann', 3)
  const config = z.object(LINKS_SETTINGS.shape).parse({ linksPort: 0, portRange: 0 })
  const links = createLinks({ ...context, listen: ['/ip4/127.0.0.1/tcp/0'] }, config)
  try {
    await links.start?.({ signal: new AbortController().signal })
    expect(links.offers?.()).toMatchObject([{ details: { rates: ['ann 3'] } }])
  } finally {
    await links[Symbol.asyncDispose]?.()
  }
})
