// Prints what mysql2 makes of JSON columns and of inserts, at the port in the first argument.
"use strict";

const mysql = require("mysql2/promise");

async function main() {
  const connection = await mysql.createConnection({
    host: "127.0.0.1",
    port: Number(process.argv[2]),
    user: "app",
    password: "a",
    database: "app",
  });
  await connection.query("CREATE OR REPLACE TABLE j (id INT AUTO_INCREMENT PRIMARY KEY, a JSON)");
  const [inserted] = await connection.execute("INSERT INTO j (a) VALUES (?)", ['{"k":1}']);
  const [queried] = await connection.query("SELECT a FROM j");
  const [executed] = await connection.execute("SELECT a FROM j WHERE id = ?", [inserted.insertId]);
  console.log(JSON.stringify({ queried, executed }));
  await connection.end();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
