// node uses.js USE URL OTHER_URL: uses one library as its manual does. Both URLs name the same
// database, at different nodes. Prints "done" if all is as expected.
'use strict';

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { promisify } = require('node:util');

const [use, url, otherUrl] = process.argv.slice(2);

function ioredis(to, options = {}) {
  const Redis = require('ioredis');
  return new Redis(to, options).on('error', fail);
}

function nodeRedis(to) {
  return require('redis').createClient({ url: to }).on('error', fail).connect();
}

function fail(why) {
  console.error(why);
  process.exit(1);
}

async function getAndSet(one, other) {
  assert.equal(await one.set(use, 'grüße'), 'OK');
  assert.equal(await other.get(use), 'grüße');
  assert.equal(await other.get(`${use}:none`), null);
}

const uses = {
  async ioredis() {
    await getAndSet(ioredis(url), ioredis(otherUrl));
  },

  async 'node-redis'() {
    const client = await nodeRedis(url);
    await getAndSet(client, await nodeRedis(otherUrl));
    assert.equal((await client.clientInfo()).resp, 3);
    await client.hSet('user', { name: 'ann' });
    assert.deepEqual({ ...await client.hGetAll('user') }, { name: 'ann' });
    assert.deepEqual(await client.multi().incr('visits').expire('visits', 60).exec(), [1, 1]);
  },

  async redlock() {
    const Redlock = require('redlock');
    const one = new Redlock([ioredis(url)], { retryCount: 0 });
    const other = new Redlock([ioredis(otherUrl)], { retryCount: 0 });
    const lock = await (await one.lock('order', 60000)).extend(120000);
    await assert.rejects(other.lock('order', 60000), { name: 'LockError' });
    await lock.unlock();
    await (await other.lock('order', 60000)).unlock();
  },

  async 'rate-limiter-flexible'() {
    const { RateLimiterRedis } = require('rate-limiter-flexible');
    const limiters = [url, otherUrl].map(
      (to) => new RateLimiterRedis({ storeClient: ioredis(to), points: 5, duration: 600 }));
    const outcomes = await Promise.allSettled(
      Array.from({ length: 12 }, (_, i) => limiters[i % 2].consume('ann')));
    assert.equal(outcomes.filter((x) => x.status === 'fulfilled').length, 5);
    assert.ok(outcomes.every((x) => !(x.reason instanceof Error)));
    assert.equal((await limiters[0].get('ann')).consumedPoints, 12);
    await limiters[1].delete('ann');
    assert.equal((await limiters[0].consume('ann')).remainingPoints, 4);
  },

  async 'cache-manager'() {
    const { createKeyv } = require('@keyv/redis');
    const [one, other] = [url, otherUrl].map((to) => require('cache-manager').createCache(
      { stores: [createKeyv(to, { namespace: 'shop' }).on('error', fail)] }));
    await one.mset([{ key: 'a', value: 1 }, { key: 'b', value: [2] }, { key: 'c', value: 3 }]);
    assert.deepEqual(await other.mget(['a', 'b', 'none']), [1, [2], undefined]);
    assert.equal(await other.wrap('a', () => 'computed'), 1);
    await other.mdel(['a', 'b']);
    assert.deepEqual(await one.mget(['a', 'c']), [undefined, 3]);
    await one.clear();
    assert.equal(await other.get('c'), undefined);
  },

  async 'connect-redis'() {
    // It is only an ES module, and `import` does not search NODE_PATH.
    const { RedisStore } =
      await import(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
    const one = new RedisStore({ client: await nodeRedis(url) });
    const other = new RedisStore({ client: await nodeRedis(otherUrl) });
    const call = (store, name, ...rest) => promisify(store[name]).call(store, ...rest);
    const users = Array.from({ length: 30 }, (_, i) => `user${i}`).sort();
    await Promise.all(users.map((user) => call(one, 'set', user, { cookie: {}, user })));
    await call(other, 'touch', 'user1', { cookie: {} });
    assert.equal((await call(other, 'get', 'user1')).user, 'user1');
    assert.deepEqual((await call(other, 'all')).map((x) => x.user).sort(), users);
    await call(one, 'clear');
    assert.equal(await call(other, 'length'), 0);
  },

  async 'socket.io'() {
    const { createAdapter } = require('@socket.io/redis-adapter');
    const { Server } = require('socket.io');
    const serve = async (to) => {
      const adapter = createAdapter(await nodeRedis(to), await nodeRedis(to));
      const http = require('node:http').createServer().listen(0, '127.0.0.1');
      await once(http, 'listening');
      return new Server(http, { adapter });
    };
    const [one, other] = [await serve(url), await serve(otherUrl)];
    const browser = require('socket.io-client').io(
      `http://127.0.0.1:${other.httpServer.address().port}`);
    await once(browser, 'connect');
    while (await one.of('/').adapter.serverCount() < 2) {
      await new Promise((go) => setTimeout(go, 20));
    }
    assert.deepEqual((await one.fetchSockets()).map((x) => x.id), [browser.id]);
    one.emit('news', 'hello');
    assert.deepEqual(await once(browser, 'news'), ['hello']);
  },

  async bull() {
    const Queue = require('bull');
    const queue = new Queue('video', url).on('error', fail);
    new Queue('video', otherUrl).on('error', fail).process(async (job) => {
      if (job.attemptsMade < job.data.failures) throw new Error('no luck');
      return 2 * job.data.n;
    });
    const jobs = [
      await queue.add({ n: 1 }),
      await queue.add({ n: 2 }, { delay: 300 }),
      await queue.add({ n: 3 }, { priority: 1 }),
      await queue.add({ n: 4, failures: 1 }, { attempts: 2, backoff: 100 }),
    ];
    assert.deepEqual(await Promise.all(jobs.slice(0, 3).map((x) => x.finished())), [2, 4, 6]);
    while (!(await jobs[3].isCompleted())) await promisify(setTimeout)(50);
    await assert.rejects((await queue.add({ failures: 1 })).finished(), /no luck/);
    assert.deepEqual([await queue.getCompletedCount(), await queue.getFailedCount()], [4, 1]);
  },

  async bullmq() {
    const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
    const at = (to) => ({ connection: ioredis(to, { maxRetriesPerRequest: null }) });
    const queue = new Queue('mail', at(url)).on('error', fail);
    const events = new QueueEvents('mail', { ...at(url), lastEventId: '0' }).on('error', fail);
    new Worker('mail', async (job) => {
      if (job.name === 'broken' || (job.name === 'flaky' && job.attemptsMade === 0)) {
        throw new Error('no luck');
      }
      const children = Object.values(await job.getChildrenValues());
      return children.reduce((sum, x) => sum + x, 2 * job.data.n);
    }, at(otherUrl)).on('error', fail);
    const flow = await new FlowProducer(at(url)).add({
      name: 'parent', queueName: 'mail', data: { n: 0 },
      children: [5, 6].map((n) => ({ name: 'child', queueName: 'mail', data: { n } })),
    });
    const jobs = [
      await queue.add('plain', { n: 1 }),
      await queue.add('late', { n: 2 }, { delay: 300 }),
      await queue.add('urgent', { n: 3 }, { priority: 1 }),
      await queue.add('flaky', { n: 4 }, { attempts: 2, backoff: 100 }),
      flow.job,
    ];
    assert.deepEqual(
      await Promise.all(jobs.map((x) => x.waitUntilFinished(events))), [2, 4, 6, 8, 22]);
    await assert.rejects((await queue.add('broken', {})).waitUntilFinished(events), /no luck/);
    assert.deepEqual(
      await queue.getJobCounts('completed', 'failed', 'active'),
      { completed: 7, failed: 1, active: 0 });
    await queue.obliterate();
    assert.deepEqual(await ioredis(url).keys('bull:mail:[0-9]*'), []);
  },
};

uses[use]().then(() => {
  console.log('done');
  process.exit(0);
}, fail);
