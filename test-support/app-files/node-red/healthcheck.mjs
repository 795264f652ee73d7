import { get } from 'node:http'

get({ port: 1880 }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))
