import { expect, it } from 'vitest'
import { BUILT_IN } from '../src/composition.ts'
import { openApiDocument } from '@mycelium/component/host'

interface Operation {
  readonly operationId: string
  readonly requestBody: { readonly content: Readonly<Record<string, { schema: object }>> }
  readonly responses: Readonly<Record<string, object>>
}

it('has one operation per command, with request and response schemas', () => {
  const document = openApiDocument('1.2.3', BUILT_IN) as {
    readonly openapi: string
    readonly paths: Readonly<Record<string, Partial<Record<'post' | 'x-connect', Operation>>>>
  }
  expect(document.openapi).toBe('3.1.0')
  const operations = Object.values(document.paths).flatMap(
    (one) => one.post ?? one['x-connect'] ?? [],
  )
  expect(operations.map(({ operationId }) => operationId)).toEqual([...BUILT_IN.commands.keys()])
  for (const { requestBody, responses } of operations) {
    expect(requestBody.content['application/json']?.schema).toMatchObject({ type: 'object' })
    expect(Object.keys(responses)).toEqual(['200', '400', '409', '500', '503'])
  }
  // Fields that have a default are optional.
  const { post } = document.paths['/v1/commands/token.create'] ?? {}
  expect(post?.requestBody.content['application/json']?.schema).not.toHaveProperty('required')
})

it.each([
  ['init', true],
  ['toString', false],
  ['__proto__', false],
])('knows whether %s is a command: %s', (name, is) => {
  expect(BUILT_IN.commands.has(name)).toBe(is)
})
