import { expect, it } from 'vitest'
import { baseImagesIn, dockerfilesOf } from '../../../src/core/apply/old-images.ts'

it.each([
  'FROM base:1 AS build',
  'FROM --platform=$BUILDPLATFORM docker.io/library/base:${VERSION}',
  'ARG IMAGE="base"',
  'FROM ${IMAGE:-base}',
  'COPY --from=base@sha256:00 /a /a',
  JSON.stringify({ dockerfile_inline: 'FROM base\nRUN make' }),
  JSON.stringify({ additional_contexts: { tools: 'docker-image://base:1' } }),
])('finds the base image in %s', (text) => {
  const tags = ['base:1', 'database:1', 'nas:5000/base:1']
  expect(baseImagesIn([text], { tags })).toEqual(['base:1'])
})

it('finds the Dockerfile of each build', () => {
  const services = {
    db: {},
    web: { build: { context: '/srv/project/a$$' } },
    job: { build: { context: '/srv/project/b', dockerfile: '/srv/project/Jobfile' } },
  }
  expect(dockerfilesOf({ services })).toEqual([
    '/srv/project/a$/Dockerfile',
    '/srv/project/Jobfile',
  ])
})
