// Migrates the database `store` at the port in the first argument, uses it, and rolls it back.
// Prints what it has seen, without the generated ids.
"use strict";

const migrations = {
  "1_tables": {
    async up(knex) {
      await knex.schema.createTable("authors", (table) => {
        table.increments("id");
        table.string("name").notNullable();
      });
      await knex.schema.createTable("posts", (table) => {
        table.bigIncrements("id");
        table.integer("author_id").unsigned().notNullable();
        table.foreign("author_id").references("authors.id").onDelete("CASCADE");
        table.string("title");
        table.timestamps(true, true);
        table.unique(["author_id", "title"]);
      });
    },
    async down(knex) {
      await knex.schema.dropTable("posts");
      await knex.schema.dropTable("authors");
    },
  },
  "2_columns": {
    async up(knex) {
      await knex.schema.alterTable("posts", (table) => {
        table.decimal("price", 8, 2).notNullable().defaultTo(1.5);
        table.index("price");
      });
      await knex.schema.alterTable("authors", (table) => table.renameColumn("name", "full_name"));
    },
    async down(knex) {
      await knex.schema.alterTable("authors", (table) => table.renameColumn("full_name", "name"));
      await knex.schema.alterTable("posts", (table) => {
        table.dropIndex("price");
        table.dropColumn("price");
      });
    },
  },
};

const knex = require("knex")({
  client: "mysql2",
  connection: {
    host: "127.0.0.1",
    port: Number(process.argv[2]),
    user: "app",
    password: "a",
    database: "store",
  },
  migrations: {
    migrationSource: {
      getMigrations: async () => Object.keys(migrations),
      getMigrationName: (name) => name,
      getMigration: async (name) => migrations[name],
    },
  },
});

async function main() {
  const seen = {};
  seen.first = await knex.migrate.up();
  for (let i = 0; i < 12; i++) {
    await knex.transaction(async (transaction) => {
      const [id] = await transaction("authors").insert({ name: `author ${i % 9}` });
      await transaction("posts").insert([
        { author_id: id, title: "first" },
        { author_id: id, title: `number ${i}` },
      ]);
    });
  }
  seen.second = await knex.migrate.latest();
  seen.columns = await knex("posts").columnInfo();
  seen.prices = await knex("authors")
    .join("posts", "posts.author_id", "authors.id")
    .select("full_name")
    .sum({ price: "price" })
    .groupBy("full_name")
    .orderBy("full_name");
  seen.back = await knex.migrate.rollback();
  seen.hasPrice = await knex.schema.hasColumn("posts", "price");
  seen.names = await knex("authors").distinct("name").orderBy("name", "desc").limit(4);
  seen.posts = await knex("posts").count({ count: "*" });
  seen.allBack = await knex.migrate.rollback(undefined, true);
  seen.hasPosts = await knex.schema.hasTable("posts");
  seen.again = await knex.migrate.latest();
  seen.version = await knex.migrate.currentVersion();
  console.log(JSON.stringify(seen));
  await knex.destroy();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
