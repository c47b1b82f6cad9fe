topics:
  - { name: customers, partitions: 6 }
  - { name: orders, partitions: 6 }
