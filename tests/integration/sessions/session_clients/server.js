// Counts the requests of each session. Arguments: its port, and the RESP ports of some nodes.
// docs/redis/sessions.md shows the same configuration.
'use strict'

const http = require('node:http')
const session = require('express-session')
const { createCluster } = require('redis')

async function main (port, nodes) {
  // It is only an ES module, and `import` does not search NODE_PATH.
  const { RedisStore } =
    await import(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`)
  const client = createCluster({
    rootNodes: nodes.map((address) => ({ url: `redis://${address}` })),
    RESP: 2
  })
  client.on('error', (error) => console.error(error.message))
  await client.connect()
  const withSession = session({
    store: new RedisStore({ client }),
    secret: 'only for tests',
    resave: false,
    saveUninitialized: false
  })
  const server = http.createServer((request, response) => {
    request.originalUrl = request.url // As express does.
    withSession(request, response, (error) => {
      if (error) {
        response.statusCode = 503
        response.end(error.message)
        return
      }
      request.session.user = 'nora'
      request.session.n = (request.session.n ?? 0) + 1
      // At the end of a response, express-session would hide a save that has failed.
      request.session.save((failure) => {
        response.statusCode = failure ? 503 : 200
        response.end(failure ? failure.message : String(request.session.n))
      })
    })
  })
  server.listen(port, '127.0.0.1', () => console.log('ready'))
}

main(Number(process.argv[2]), process.argv.slice(3))
