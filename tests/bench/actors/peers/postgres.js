// The entities of counter.proto as rows of PostgreSQL, with one prepared statement for each call.
// It serves HTTP at PORT, and finds the database by the variables PGHOST and PGUSER.
import { createServer } from "node:http";
import pg from "pg";

// For each method: its statement, and the fields of the request that are its parameters.
const methods = {
  "Counter/Create": ["INSERT INTO counters VALUES ($1, 1)", "name"],
  "Counter/Add": ["UPDATE counters SET count = count + 1 WHERE name = $1 RETURNING count", "name"],
  "Counter/Transfer": [
    "UPDATE counters SET count = count + 1 WHERE name IN ($1, $2) RETURNING count", "name", "to"],
  "Counter/Read": ["SELECT count FROM counters WHERE name = $1", "name"],
  "Cart/Fill": ["INSERT INTO carts VALUES ($1, to_jsonb($2::jsonb[]))", "name", "lines"],
  "Cart/Add": [
    `UPDATE carts SET lines = jsonb_set(lines, ARRAY[$2::int::text, 'quantity'],
                                        to_jsonb((lines -> $2::int -> 'quantity')::int + 1))
     WHERE name = $1 RETURNING lines -> $2::int -> 'quantity' AS count`, "name", "line"],
  "Cart/Read": [
    `SELECT sum((x -> 'quantity')::int) AS count FROM carts, jsonb_array_elements(lines) x
     WHERE name = $1`, "name"],
};

const pool = new pg.Pool({ idleTimeoutMillis: 0 });
await pool.query(`CREATE TABLE counters (name text PRIMARY KEY, count bigint NOT NULL);
                  CREATE TABLE carts (name text PRIMARY KEY, lines jsonb NOT NULL)`);

async function call(name, body) {
  const [text, ...fields] = methods[name];
  const request = JSON.parse(body);
  const { rows } = await pool.query({ name, text, values: fields.map((x) => request[x]) });
  return JSON.stringify(rows[0] ?? {});
}

createServer((request, response) => {
  let body = "";
  request.setEncoding("utf8").on("data", (x) => body += x).on("end", async () => {
    response.setHeader("Content-Type", "application/json");
    try {
      response.end(await call(request.url.slice(1), body));
    } catch (error) {
      response.statusCode = 500;
      response.end(JSON.stringify({ message: error.message }));
    }
  });
}).listen(Number(process.env.PORT), "127.0.0.1");
