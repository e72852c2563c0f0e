from django.apps import AppConfig


class Shop(AppConfig):
    name = "sql_tables_django"
    label = "shop"
