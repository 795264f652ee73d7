import { expect, it } from 'vitest'
import {
  type Candidate,
  candidatesOf,
  withAnswer,
  withLinks,
} from '../../../src/core/status/web-links.ts'

function sourceOf(...mappings: readonly (readonly [port: number, target: number])[]) {
  const protocol = 'tcp' as const
  const ports = mappings.map(([port, target]) => ({ published: `${port}`, target, protocol }))
  return {
    ports: mappings.map(([port]) => ({ service: 'app', port, protocol })),
    model: { services: { app: { ports } } },
  }
}

it('leaves out the ports of other protocols, by their number in the container', () => {
  const others = [5_432, 1_883, 8_883, 22, 443, 9_100].map((one, at) => [7_000 + at, one] as const)
  const found = candidatesOf(sourceOf([8_081, 80], [1_880, 1_880], ...others))
  expect(found.map(({ port }) => port)).toEqual([8_081, 1_880])
})

it('leaves out a service with more than eight ports', () => {
  const range = Array.from({ length: 9 }, (_, at) => [30_000 + at, 30_000 + at] as const)
  expect(candidatesOf(sourceOf(...range))).toEqual([])
})

it('keeps an answer until the port leads elsewhere', () => {
  const known = candidatesOf(sourceOf([1, 80], [2, 80])).map((one) => withAnswer(one, true))
  const found = candidatesOf(sourceOf([1, 80], [2, 81]), known)
  expect(found.map(({ isHttp }) => isHttp)).toEqual([true, undefined])
})

it('gives up after three timeouts', () => {
  let candidate: Candidate = { service: 'app', port: 1, target: 80 }
  const answers = [1, 2, 3].map(() => (candidate = withAnswer(candidate, undefined)).isHttp)
  expect(answers).toEqual([undefined, undefined, false])
})

it.each([
  ['tcp://a.local:9090', ['http://a.local:9090']],
  ['tcp://a.local:9090-9091', ['http://a.local:9090', 'tcp://a.local:9090-9091']],
  ['tcp://a.local:9091', ['tcp://a.local:9091']],
  ['udp://a.local:9090', ['udp://a.local:9090']],
])('makes the links of %s', (url, urls) => {
  const known = [9_090, 9_091].map((port) => ({ service: 'app', port, target: port }))
  expect(withLinks([url], [withAnswer(known[0]!, true), known[1]!])).toEqual(urls)
})
