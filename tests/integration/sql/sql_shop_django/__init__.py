"""The shop of docs/sql/shop.md, written with Django. sql_shop_test.py runs it."""
