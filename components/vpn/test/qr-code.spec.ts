import { stripVTControlCharacters } from 'node:util'
import jsQR from 'jsqr'
import { expect, it } from 'vitest'
import { renderConfig } from '../src/core/device-config.ts'
import { createKeyPair } from '../src/key-pair.ts'
import { renderQrCode } from '../src/qr-code.ts'

const PIXELS = 4

it('draws a code of at most 80 columns that a scanner reads as the configuration', () => {
  const { privateKey, publicKey: serverKey } = createKeyPair()
  const addresses = { address: '10.76.0.251', nameServer: '10.76.0.1', routes: ['10.78.0.0/16'] }
  const endpoint = 'a-rather-long-name.dynamic.example.org:51820'
  const config = renderConfig({ ...addresses, serverKey, endpoint }, privateKey)
  const lines = renderQrCode(config).map(stripVTControlCharacters)
  const [width, height] = [(lines[0]?.length ?? 0) * PIXELS, lines.length * 2 * PIXELS]
  const image = Uint8ClampedArray.from({ length: width * height * 4 }, (_, at) => {
    const [x, y] = [((at >> 2) % width) / PIXELS, (at >> 2) / width / PIXELS]
    const cell = lines[y >> 1]?.charAt(x)
    return cell === '█' || cell === (y & 1 ? '▄' : '▀') ? 0 : 255
  })
  expect(jsQR.default(image, width, height, { inversionAttempts: 'dontInvert' })?.data).toBe(config)
  expect(width / PIXELS).toBeLessThanOrEqual(80)
})
